// A profile photo or custom emoji. If a server fails to deliver it, the next one is tried.

import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { store } from "./store";
import { usePeople } from "./use-people";

/** How long a server may take, and the pause after all of them have failed. */
const STALL_MS = 10_000;
const RETRY_MS = 30_000;

interface Props {
  /** The image's ID. */
  image: string;
  alt: string;
  class?: string;
  /** What to show while no server delivers it. */
  fallback?: ComponentChildren;
}

export function StoredImage(props: Props): ComponentChildren {
  const ticket = usePeople().imageTicket();
  if (ticket === null) return props.fallback;
  const path = `/images/${encodeURIComponent(ticket)}/${encodeURIComponent(props.image)}`;
  return <FromAnyServer key={path} path={path} {...props} />;
}

function FromAnyServer({ path, alt, class: style, fallback }: Props & { path: string }): ComponentChildren {
  const [failed, setFailed] = useState<string[]>([]);
  const [isLoaded, setLoaded] = useState(false);
  const origin = useMemo(() => store.session?.origins().find((one) => !failed.includes(one)), [failed]);
  const next = (): void => setFailed(origin === undefined ? [] : [...failed, origin]);
  useEffect(() => {
    if (isLoaded) return;
    const timer = setTimeout(next, origin === undefined ? RETRY_MS : STALL_MS);
    return () => clearTimeout(timer);
  }, [failed, isLoaded]);
  if (origin === undefined) return fallback;
  return <img src={origin + path} alt={alt} class={style} onLoad={() => setLoaded(true)} onError={next} />;
}
