// Everything that draws an app's blocks. It is loaded when the first ones appear.

export { MessageBlocks } from "./blocks";
export { AppList, FormDialog, HomeDialog } from "./dialogs";
