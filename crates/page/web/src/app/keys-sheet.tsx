// The keys, for whoever asks.

import { KEYS } from "./keys";
import { isMac } from "./list";
import { Sheet } from "./sheet";

export function KeysSheet({ onClose }: { onClose: () => void }) {
  const nameOf = (keys: string) => (isMac() ? keys.replace("Ctrl", "⌘").replace("Alt", "⌥") : keys);
  return (
    <Sheet name="Keys" look="middle" onClose={onClose}>
      <h2>Keys</h2>
      <dl>
        {KEYS.map(([keys, does]) => (
          <div key={keys}>
            <dt>
              <kbd>{nameOf(keys)}</kbd>
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
      <p>/help tells the commands.</p>
    </Sheet>
  );
}
