import fs from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type Context, Hono } from 'hono';

/** The folder of the built page, relative to the bundle, to a chunk of it, and to this file in the source tree. */
const FOLDERS = ['./console', '../console', '../../../dist/console'];

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

interface PageFile {
  readonly bytes: Buffer;
  readonly gzipped: Buffer;
  readonly etag: string;
  readonly type: string;
  /** The file name contains a hash of the content, so browsers may keep the file forever. */
  readonly isFixed: boolean;
}

interface PageOptions {
  /** The folder of the built page; by default, that of the build. */
  readonly folder?: string | undefined;
}

/**
 * `/console/`: the page, kept in memory. `/` redirects to it. All its addresses are relative, so that it works behind a
 * proxy that adds a path.
 */
export function pageRoutes({ folder }: PageOptions = {}): Hono {
  let loading: Promise<ReadonlyMap<string, PageFile>> | undefined;
  const load = async () => {
    loading ??= loadPage(folder);
    const files = await loading;
    // If the page is built later, it works without a restart.
    if (files.size === 0) loading = undefined;
    return files;
  };
  return new Hono()
    .get('/', context => context.redirect('console/'))
    .get('/console', context => context.redirect('console/', 301))
    .get('/console/:name{[^/]*}', async context => {
      const name = context.req.param('name') || 'index.html';
      const files = await load();
      const file = files.get(name);
      if (file !== undefined) return serve(context, file);
      if (files.size > 0) return await context.notFound();
      return context.text('The console is not built in this copy of Odradek. Run: npm run build\n', 503);
    });
}

function serve(context: Context, file: PageFile): Response {
  const headers: Record<string, string> = {
    'content-type': file.type,
    'cache-control': file.isFixed ? 'public, max-age=31536000, immutable' : 'no-cache',
    etag: file.etag,
    vary: 'accept-encoding',
  };
  const known = context.req.header('if-none-match')?.split(/\s*,\s*/) ?? [];
  if (known.some(each => each.replace(/^W\//, '') === file.etag)) return context.body(null, 304, headers);
  const isGzipTaken = /\bgzip\b/.test(context.req.header('accept-encoding') ?? '');
  if (isGzipTaken) headers['content-encoding'] = 'gzip';
  return context.body(new Uint8Array(isGzipTaken ? file.gzipped : file.bytes), 200, headers);
}

/** Reads the files of the page; empty if it was not built. */
async function loadPage(given: string | undefined): Promise<ReadonlyMap<string, PageFile>> {
  const here = path.dirname(fileURLToPath(import.meta.url));
  const folders = given === undefined ? FOLDERS.map(each => path.join(here, each)) : [given];
  for (const folder of folders) {
    const names = await fs.readdir(folder).catch((): string[] => []);
    if (!names.includes('index.html')) continue;
    const files = await Promise.all(names.map(name => loadFile(path.join(folder, name))));
    return new Map(files.map((file, at) => [names[at]!, file]));
  }
  return new Map();
}

async function loadFile(file: string): Promise<PageFile> {
  const bytes = await fs.readFile(file);
  const digest = await crypto.subtle.digest('SHA-256', new Uint8Array(bytes));
  return {
    bytes,
    gzipped: await promisify(gzip)(bytes, { level: 9 }),
    etag: `"${Buffer.from(digest).toString('base64url').slice(0, 16)}"`,
    type: TYPES[path.extname(file)] ?? 'application/octet-stream',
    isFixed: !file.endsWith('index.html'),
  };
}
