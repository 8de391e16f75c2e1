/** The part of WebAssembly that is used here. Node's types lack it. */
declare const WebAssembly: {
  readonly Module: new (program: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
};

/** Starts a program that `npm run wat` has compiled. @throws if this process cannot run WebAssembly */
export function instantiate<Exports>(program: Uint8Array): Exports {
  return new WebAssembly.Instance(new WebAssembly.Module(program)).exports as Exports;
}
