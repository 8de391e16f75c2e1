interface LockedPackage {
  readonly name?: string;
  readonly version: string;
  readonly license?: string;
  readonly integrity?: string;
  readonly dev?: boolean;
  readonly optional?: boolean;
}

export interface LockFile {
  readonly packages: Readonly<Record<string, LockedPackage>>;
}

/**
 * Lists the package's libraries in the format CycloneDX. `npm sbom` would miss the bundled ones, which are development
 * dependencies. @param bundled their folders, as the lock file names them
 */
export function billOfMaterials({ packages }: LockFile, bundled: readonly string[]) {
  const installed = Object.keys(packages).filter(folder => folder !== '' && packages[folder]!.dev !== true);
  const libraries = [...bundled, ...installed].sort().map(folder => {
    const locked = packages[folder];
    if (locked === undefined) throw new Error(`${folder} is bundled, but not in the lock file: run npm ci`);
    return {
      ...component(folder, locked),
      scope: locked.optional === true ? 'optional' : 'required',
      properties: [{ name: 'cdx:npm:package:bundled', value: String(bundled.includes(folder)) }],
    };
  });
  const byUrl = new Map(libraries.map(library => [library.purl, library]));
  const own = { ...component('', packages['']!), type: 'application' };
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: own },
    components: [...byUrl.values()],
    dependencies: [{ ref: own.purl, dependsOn: [...byUrl.keys()] }],
  };
}

function component(folder: string, locked: LockedPackage) {
  const { integrity, license, name = folder.split('node_modules/').at(-1)!, version } = locked;
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  const digest = integrity?.match(/sha512-(\S+)/)?.[1];
  return {
    type: 'library',
    'bom-ref': purl,
    name,
    version,
    purl,
    ...(license && { licenses: [{ expression: license }] }),
    ...(digest && { hashes: [{ alg: 'SHA-512', content: Buffer.from(digest, 'base64').toString('hex') }] }),
  };
}
