import type { GoValue, TemplateFunctions } from "../gotmpl/index.ts";
import type { Pacer } from "../runner/index.ts";
import type { Recorder } from "./recorder.ts";

/** A parsed template in either language, which can be executed once or for several elements. */
export interface Renderer {
	/** The name used in messages. */
	readonly name: string;
	/** The source text, followed by the texts of its partials. A NUL separates them. */
	readonly text: string;
	readonly recorder: Recorder;
	/** The Go functions, which use the recorder. */
	readonly functions: TemplateFunctions;
	/**
	 * Executes the template once with `data` as dot (null for no data). Call it only inside `recorder.render`. Error:
	 * `TEMPLATE_EXECUTE`.
	 */
	readonly render: (data: GoValue, pacer: Pacer) => string | Promise<string>;
}
