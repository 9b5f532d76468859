// A QR code. It is black on white in both themes, because some scanners can't read inverted ones.

import { useEffect, useState } from "preact/hooks";

/** The margin that the standard requires, in modules. */
const QUIET_ZONE = 4;

/** Shows nothing if the encoder can't be downloaded, so offer the text too. */
export function QrCode({ text, label }: { text: string; label: string }) {
  const [rows, setRows] = useState<boolean[][] | null>([]);
  useEffect(() => {
    import("uqr")
      .then(({ encode }) => setRows(encode(text, { border: QUIET_ZONE }).data))
      .catch(() => setRows(null));
  }, [text]);
  if (!rows) return null;
  const squares = rows.flatMap((row, y) =>
    row.map((isDark, x) => (isDark ? `M${String([x, y])}h1v1h-1z` : "")),
  );
  return (
    <svg class="qr-code" role="img" aria-label={label} viewBox={[0, 0, rows.length, rows.length].join(" ")}>
      <path d={squares.join("")} />
    </svg>
  );
}
