// Deep equality for JSON-like values.

type Plain = Record<string, unknown>;

export function deepEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => deepEqual((a as Plain)[name], (b as Plain)[name]))
  );
}
