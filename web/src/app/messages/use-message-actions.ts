// Runs message actions, and holds the state that they need outside the session.

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { ActiveConversation, EntryId } from "../../types";
import { plainText } from "../timeline/message-text";
import { useAfterRender } from "../util/hooks";
import { linkToMessage } from "../util/links";
import { type MessageActions, isInThread } from "./message-actions";

/** How long a confirmation is shown. */
const TOAST_MS = 2500;

interface Options extends Pick<MessageActions, "act" | "openUserCard" | "openDialog"> {
  conversation: ActiveConversation | null;
  /** Focuses the main composer, or the thread's. */
  focusComposer: (isInThread: boolean) => void;
  onThreadOpened: () => void;
}

export function useMessageActions(options: Options) {
  const latest = useRef(options);
  latest.current = options;
  const afterRender = useAfterRender();
  const [toast, setToast] = useState<{ text: string } | null>(null);
  useEffect(() => {
    if (!toast) return undefined;
    const timer = setTimeout(() => setToast(null), TOAST_MS);
    return () => clearTimeout(timer);
  }, [toast]);

  const actions = useMemo((): MessageActions => {
    const inThread = (id: EntryId) => {
      const { conversation } = latest.current;
      return conversation !== null && isInThread(conversation, id);
    };
    const focusComposer = (isInThread: boolean) =>
      afterRender(() => latest.current.focusComposer(isInThread));
    const copy = async (text: string, confirmation: string, otherwise: () => void) => {
      try {
        await navigator.clipboard.writeText(text);
        setToast({ text: confirmation });
      } catch {
        otherwise();
      }
    };
    const { act, openUserCard, openDialog } = options;
    return {
      act,
      openUserCard,
      openDialog,
      reply({ id }) {
        act(inThread(id) ? { in_thread: { start_reply: id } } : { start_reply: id });
        focusComposer(inThread(id));
      },
      edit({ id }) {
        act({ start_edit: id });
        focusComposer(inThread(id));
      },
      openThread({ id }) {
        act({ open_thread: id });
        latest.current.onThreadOpened();
      },
      markUnread({ id }) {
        act({ attention: { mark_unread: id } });
        setToast({ text: t("message-marked-unread") });
      },
      copyText({ text }) {
        void copy(plainText(text), t("message-text-copied"), () =>
          setToast({ text: t("message-cannot-copy") }),
        );
      },
      copyLink({ link }) {
        if (link !== null)
          void copy(linkToMessage(link), t("message-link-copied"), () =>
            prompt(t("message-copy-link"), linkToMessage(link)),
          );
      },
    };
  }, [options.act]);

  return { actions, toast: toast?.text ?? "" };
}
