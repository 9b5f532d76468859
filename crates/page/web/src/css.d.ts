declare module "*.css" {
  /** The style sheet, if it is imported with the type `text`. */
  const text: string;
  export default text;
}
