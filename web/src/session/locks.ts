/** Web Locks, by which tabs share stored data. */

/** Acquires a lock until it is released or the tab closes. Returns undefined if the lock isn't available. */
export function acquire_lock(
  locks: LockManager,
  name: string,
  options: LockOptions,
): Promise<(() => void) | undefined> {
  return new Promise((resolve) => {
    const held = locks.request(name, options, (lock) => {
      if (lock === null) {
        resolve(undefined);
        return undefined;
      }
      return new Promise<void>((release) => {
        resolve(release);
      });
    });
    held.catch(() => {
      resolve(undefined);
    });
  });
}
