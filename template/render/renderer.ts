import type { GoValue, TemplateFunctions } from "../gotmpl/index.ts";
import type { Pacer } from "../runner/index.ts";
import type { Recorder } from "./recorder.ts";

/** A parsed Go or Handlebars template, which can be executed once, or once per element with `for_each`. */
export interface Renderer {
	/** The name used in messages. */
	readonly name: string;
	/** The source text. For a Go template, the texts of its partials follow, separated by NUL characters. */
	readonly text: string;
	readonly recorder: Recorder;
	/** The template functions, which report the data that they use to `recorder`. */
	readonly functions: TemplateFunctions;
	/**
	 * Executes the template once with `data` as dot (null for no data). Call it only inside `recorder.render`. Error:
	 * `TEMPLATE_EXECUTE`.
	 */
	readonly render: (data: GoValue, pacer: Pacer) => string | Promise<string>;
}
