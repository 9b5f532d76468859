// The composer of a thread. Its drafts last until the tab is closed.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { ActiveConversation, TimelineEntry } from "../../types";
import type { ChatSession } from "../chat-session";
import { ReadOnlyNote, ReplyBar } from "../composer/composer-bars";
import { MessageField } from "../composer/message-field";
import { type MessageActions, threadEntries } from "../messages/message-actions";
import { summaryOf } from "../timeline/message-text";

/** The most threads whose drafts are remembered. */
const DRAFTS_MAX = 100;

/** The drafts by the link of their thread's root, least recently changed first. */
const drafts = new Map<string, string>();

function saveDraft(root: string, text: string): void {
  drafts.delete(root);
  if (text) drafts.set(root, text);
  const [oldest] = drafts.keys();
  if (oldest !== undefined && drafts.size > DRAFTS_MAX) drafts.delete(oldest);
}

interface Props {
  handle: { current: MessageField | null };
  conversation: ActiveConversation;
  session: ChatSession;
  actions: MessageActions;
  /** The message to quote. Without one, the reply is to the root. */
  parent: TimelineEntry | undefined;
  clearParent: () => void;
  onAttach: (source: "files" | "camera") => void;
}

export function ThreadComposer(props: Props) {
  const { handle, conversation, session, actions, parent, clearParent, onAttach } = props;
  const { read_only_reason: readOnlyReason } = conversation;
  const root = conversation.thread?.root?.link ?? null;
  const [hasText, setHasText] = useState(false);
  const shownRoot = useRef<string | null>(null);
  useLayoutEffect(() => {
    // Text that is typed while the root is loading or deleted stays.
    if (root === null) return;
    if (shownRoot.current !== null || drafts.has(root)) handle.current?.load(drafts.get(root) ?? "");
    shownRoot.current = root;
    setHasText(Boolean(handle.current?.text));
  }, [root]);

  const remember = () => {
    const text = handle.current?.text ?? "";
    if (root !== null) saveDraft(root, text);
    setHasText(text !== "");
    if (text) session.act("typing");
  };
  const send = () => {
    const text = handle.current?.text ?? "";
    if (!text.trim() || readOnlyReason !== null) return;
    actions.act(parent ? { reply: [parent.id, text] } : { reply_in_thread: text });
    handle.current?.load("");
    remember();
    clearParent();
  };
  const editLast = () => {
    const last = threadEntries(conversation).findLast((entry) => entry.can_edit);
    if (last) actions.edit(last);
  };
  return (
    <MessageField
      handle={handle}
      id="thread"
      session={session}
      label="Reply in thread"
      placeholder={readOnlyReason ?? "Reply"}
      submitLabel="Send"
      hasCommands={false}
      onInput={remember}
      onSubmit={send}
      onEditLast={editLast}
      onAttach={readOnlyReason === null ? onAttach : undefined}
    >
      {parent && <ReplyBar author={parent.author} text={summaryOf(parent)} onCancel={clearParent} />}
      {readOnlyReason !== null && hasText && <ReadOnlyNote reason={readOnlyReason} />}
    </MessageField>
  );
}
