/** Loads Handlebars templates, with the functions of Go templates available as helpers. */
export { loadHandlebarsTemplate } from "./load.ts";
