// The media queries that decide the layout. The style sheets have the same widths.

export const HAS_SIDEBAR = "(min-width: 641px)";
/** Whether a panel fits beside the conversation. */
export const IS_WIDE = "(min-width: 1001px)";
