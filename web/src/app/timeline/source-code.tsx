// Code with syntax colouring. It is shown plain until its colours are ready, and stays so if they fail.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Source, Token } from "./highlighter";

/** Longer code stays plain. */
const LENGTH_MAX = 20_000;
/** How long the worker may take to start, and to colour one block. */
const START_MS = 30_000;
const COLOUR_MS = 3000;

let worker: Worker | undefined;
/** The blocks on screen are coloured one at a time, so that each has its own deadline. */
let queue: Promise<void> = Promise.resolve();

function nextMessage(from: Worker, ms: number): Promise<Token[] | null> {
  return new Promise((resolve, reject) => {
    from.onmessage = ({ data }: MessageEvent<Token[] | null>) => resolve(data);
    from.onerror = reject;
    AbortSignal.timeout(ms).onabort = reject;
  });
}

async function colour(source: Source): Promise<Token[] | null> {
  try {
    if (!worker) {
      worker = new Worker((await import("./highlighter")).WORKER_URL, { type: "module" });
      await nextMessage(worker, START_MS);
    }
    worker.postMessage(source);
    return await nextMessage(worker, COLOUR_MS);
  } catch {
    worker?.terminate();
    worker = undefined;
    return null;
  }
}

/** Give it a new key when the code changes. */
export function SourceCode({ language, code }: Source): ComponentChildren {
  const [tokens, setTokens] = useState<Token[] | null>(null);
  useEffect(() => {
    let isWanted = code.length <= LENGTH_MAX;
    queue = queue.then(async () => {
      if (isWanted) setTokens(await colour({ language, code }));
    });
    return () => {
      isWanted = false;
    };
  }, [language]);
  return (
    tokens?.map(([text, kind], n) =>
      kind ? (
        <span key={n} class={`syntax-${kind}`}>
          {text}
        </span>
      ) : (
        text
      ),
    ) ?? code
  );
}
