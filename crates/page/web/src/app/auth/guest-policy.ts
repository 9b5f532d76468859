// Whether this page lets guests in. If not, the door asks for an account, and not for a new name.

/** How long the door waits for the answer. */
const PATIENCE_MS = 1000;

/** Asks this page's server. If it does not answer, somebody new may try. */
export async function areGuestsOut(): Promise<boolean> {
  try {
    const answer = await fetch("/cluster.json", { signal: AbortSignal.timeout(PATIENCE_MS) });
    const { guests } = (await answer.json()) as { guests?: string };
    return guests === "no";
  } catch {
    return false;
  }
}
