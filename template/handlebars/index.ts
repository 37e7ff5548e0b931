/** Loads templates in Handlebars, with the functions of Go templates as helpers. */
export { loadHandlebarsTemplate } from "./load.ts";
