/** Values that belong to directories, found by the paths of the files in them. */
export class WatchedDirectories<Value> {
  /** The longest path comes first: one directory may lie in another. */
  #entries: readonly { readonly path: string; readonly value: Value }[] = [];

  get size(): number {
    return this.#entries.length;
  }

  /** @returns the function that removes the directory again */
  add(path: string, value: Value): () => void {
    const entry = { path, value };
    this.#entries = [entry, ...this.#entries].sort((one, other) => other.path.length - one.path.length);
    return () => {
      this.#entries = this.#entries.filter(each => each !== entry);
    };
  }

  find(file: string): Value | undefined {
    return this.#entries.find(({ path }) => file.startsWith(path) && (file[path.length] ?? '/') === '/')
      ?.value;
  }
}
