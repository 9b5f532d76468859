// Whether this page lets guests in. If not, the door asks for an account, and not for a new name.

/** How long the door waits for the answer. */
const TIMEOUT_MS = 1000;

/** Asks this page's server. If it does not answer, somebody new may try. */
export async function areGuestsDisallowed(): Promise<boolean> {
  try {
    const answer = await fetch("/cluster.json", { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { guests } = (await answer.json()) as { guests?: string };
    return guests === "no";
  } catch {
    return false;
  }
}
