// Gives the wasm module the names of emoji. The web app loads those on demand.

type Lookup = (name: string) => string | undefined;

let lookup: Lookup | undefined;

export function provide_shortcodes(loaded: Lookup): void {
  lookup = loaded;
}

export const emoji_named: Lookup = (name) => lookup?.(name);
