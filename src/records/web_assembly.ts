import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/** The part of WebAssembly that is used here. Node's types lack it. */
declare const WebAssembly: {
  readonly Module: new (program: Uint8Array) => object;
  readonly Instance: new (module: object, imports?: object) => { readonly exports: unknown };
};

/** Starts a program that `npm run build -- wat` has compiled. @throws if this process cannot run WebAssembly */
export function instantiate<Exports>(program: Uint8Array): Exports {
  return new WebAssembly.Instance(new WebAssembly.Module(program)).exports as Exports;
}

/** The object through which Emscripten's glue code starts a program, and then offers its functions. */
interface EmscriptenModule {
  instantiateWasm?: (imports: object, started: (instance: object) => void) => void;
  init(): void;
}

/**
 * Starts libzstd from `@bokuweb/zstd-wasm`. The package's own `init` is asynchronous, while batches are checked
 * synchronously, so this uses Emscripten's hook `instantiateWasm`. The glue code is evaluated instead of required: it
 * holds one instance, which a user's test that has the same package would replace. The names of the two files are
 * those of the exact version in package.json.
 */
export function loadZstdProgram<Program>(): Program {
  const entry = createRequire(import.meta.filename).resolve('@bokuweb/zstd-wasm');
  const read = (name: string) => readFileSync(entry.replace(/index\.node\.js$/, name));
  const glue = {} as { readonly Module: EmscriptenModule & Program };
  new Function('exports', read('zstd.js').toString())(glue);
  const compiled = new WebAssembly.Module(read('zstd.wasm'));
  glue.Module.instantiateWasm = (imports, started) => started(new WebAssembly.Instance(compiled, imports));
  glue.Module.init();
  return glue.Module;
}
