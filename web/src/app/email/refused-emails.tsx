// The addresses to which the user's invitations or confirmations could not be sent.

import type { JSX } from "preact";
import { tx } from "../../i18n";
import type { EmailState } from "../../types";

export function RefusedEmails({ email }: { email: EmailState | null }): JSX.Element | null {
  if (!email?.refused?.length) return null;
  return (
    <p class="warning" role="alert">
      {tx("email-refused-addresses", { addresses: <bdi>{email.refused.join(", ")}</bdi> })}
    </p>
  );
}
