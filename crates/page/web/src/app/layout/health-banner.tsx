// The owner's banner about problems with the servers. It stays until they are solved, and opens to say what to do.

import type { ServerProblem } from "../../types";

export function HealthBanner({ problems }: { problems: ServerProblem[] }) {
  const [first] = problems;
  if (!first) return null;
  const others = problems.length - 1;
  return (
    <div class="banner warning health" role="status">
      <details>
        <summary>
          <strong>The servers need attention.</strong>{" "}
          <span>
            {first.summary}
            {others > 0 && ` (${String(others)} more)`}
          </span>
        </summary>
        <ul>
          {problems.map(({ summary, action }) => (
            <li key={summary}>
              <strong>{summary} </strong>
              {action.split("`").map((part, index) => (index % 2 ? <code key={index}>{part}</code> : part))}
            </li>
          ))}
        </ul>
        <small>Only you see this, as the owner.</small>
      </details>
    </div>
  );
}
