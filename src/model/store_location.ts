import { Errors } from './error_codes.ts';
import { Failure } from './failure.ts';
import type { S3Provider, StoreLocation } from './object_store.ts';

const S3_OPTIONS = ['endpoint', 'region', 'path-style', 'provider'];

/**
 * Parses `file:///FOLDER` or `s3://BUCKET/PREFIX?endpoint=URL&region=NAME&path-style=BOOLEAN&provider=NAME`. Errors don't
 * repeat the text, because people put secrets into URLs.
 */
export function parseStoreUrl(text: string): StoreLocation | Failure {
  const [, scheme = '', rest = ''] = /^(\w+):\/\/(.*)$/.exec(text.trim()) ?? [];
  if (scheme.toLowerCase() === 'file') return parseFolder(rest);
  if (scheme.toLowerCase() === 's3') return parseS3(rest);
  return invalid('must be s3://BUCKET/PREFIX or file:///FOLDER');
}

/** The URL without options and secrets. */
export function describeLocation(location: StoreLocation): string {
  if (location.kind === 's3') return `s3://${location.bucket}/${location.prefix}`.replace(/\/$/, '');
  return `file://${/^[a-z]:/i.test(location.path) ? '/' : ''}${location.path}`;
}

/** The URL with the options that another program needs to open the location. It has no secrets. */
export function formatStoreUrl(location: StoreLocation): string {
  const place = describeLocation(location).replace(/[%?\s]/g, encodeURIComponent);
  if (location.kind !== 's3') return place;
  const { endpoint, isPathStyle, provider, region } = location;
  const options = Object.entries({ endpoint, region, 'path-style': isPathStyle, provider })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${String(value).replace(/[%&+\s]/g, encodeURIComponent)}`);
  return options.length === 0 ? place : `${place}?${options.join('&')}`;
}

/** The provider of a location that names none. */
export function providerAt(endpoint = ''): S3Provider {
  return URL.canParse(endpoint) && new URL(endpoint).hostname.endsWith('.googleapis.com') ? 'gcs' : 's3';
}

/** Whether every kind of store keeps this key below its location. */
export function isValidKey(key: string): boolean {
  return !/[\\\p{Cc}]/u.test(key) && key.split('/').every(name => !['', '.', '..'].includes(name));
}

function parseFolder(rest: string): StoreLocation | Failure {
  const path = decoded(rest.replace(/^localhost\//i, '/')).replace(/(?<=[^/:])\/+$/, '');
  const onDrive = /^\/?([a-z]:[\\/].*)$/i.exec(path)?.[1];
  if (onDrive !== undefined) return { kind: 'folder', path: onDrive.replaceAll('\\', '/') };
  if (!path.startsWith('/')) return invalid('needs an absolute path after file://, as in file:///mnt/backup');
  return { kind: 'folder', path };
}

function parseS3(rest: string): StoreLocation | Failure {
  const [place = '', ...query] = rest.split('?');
  const options = new URLSearchParams(query.join('?'));
  const endpoint = options.get('endpoint') ?? undefined;
  if (/^[^/]*(@|:.*@)/.test(place) || endpoint?.includes('@')) {
    return invalid('must not contain credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  }
  const [bucket = '', ...names] = place.split('/');
  if (!/^\w[\w.-]*$/.test(bucket)) {
    return invalid("needs a bucket's name after s3://. A server other than AWS's goes in ?endpoint=URL");
  }
  const prefix = decoded(names.filter(name => name !== '').join('/'));
  if (prefix !== '' && !isValidKey(prefix))
    return invalid('must not have ".", ".." or a backslash in its prefix');
  if ([...options.keys()].some(name => !S3_OPTIONS.includes(name))) {
    return invalid(`has an unknown option: use ${S3_OPTIONS.join(', ')}`);
  }
  if (endpoint !== undefined && !(/^https?:\/\//i.test(endpoint) && URL.canParse(endpoint))) {
    return invalid('needs an endpoint such as https://HOST:PORT');
  }
  const style = options.get('path-style')?.toLowerCase();
  if (![undefined, 'true', 'false'].includes(style)) return invalid('needs true or false for path-style');
  const provider = options.get('provider')?.toLowerCase();
  if (provider !== undefined && provider !== 's3' && provider !== 'gcs')
    return invalid('needs s3 or gcs for provider');
  return {
    kind: 's3',
    bucket,
    prefix: prefix === '' ? '' : `${prefix}/`,
    endpoint,
    region: options.get('region') || undefined,
    isPathStyle: style === undefined ? undefined : style === 'true',
    provider,
  };
}

/** Text with a `%` that starts no escape is taken as it is. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function invalid(problem: string): Failure {
  return new Failure(Errors.INVALID_CONFIG, `The URL of an object store ${problem}`);
}
