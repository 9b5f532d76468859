// Loads the less common dialogs when one is first opened, because the app can start without them.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Dialog } from "../components/dialog";
import type * as Settings from "./settings";

interface Props {
  onClose: () => void;
  children: (settings: typeof Settings) => ComponentChildren;
}

let loaded: typeof Settings | undefined;

export function WithSettings({ onClose, children }: Props) {
  const [status, setStatus] = useState<"loading" | "loaded" | "failed">("loading");
  useEffect(() => {
    import("./settings").then(
      (settings) => {
        loaded = settings;
        setStatus("loaded");
      },
      () => setStatus("failed"),
    );
  }, []);
  if (loaded) return <>{children(loaded)}</>;
  return (
    <Dialog name="Loading" variant="middle" onClose={onClose}>
      <p role="status">
        {status === "failed" ? "This dialog didn't load. Reload the page and try again." : "Loading…"}
      </p>
    </Dialog>
  );
}
