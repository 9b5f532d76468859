// The dialogs that are loaded on demand: see `loader.tsx`.

import css from "./settings.css" with { type: "text" };

export { AdminDialog } from "./admin";
export { TokensDialog, WebhooksDialog } from "./credentials";
export { RestrictionsDialog } from "./restrictions";
export { BrowseRoomsDialog } from "../dialogs/browse-rooms";
export { ChatNameDialog } from "../dialogs/chat-name";
export { HomeScreenDialog } from "../dialogs/home-screen";
export { InviteDialog } from "../dialogs/invite";
export { NewGroupDialog } from "../dialogs/new-group";
export { ShortcutsDialog } from "../dialogs/shortcuts-help";

const sheet = new CSSStyleSheet();
sheet.replaceSync(css);
document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
