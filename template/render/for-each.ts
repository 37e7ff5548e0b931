import { dirname, normalize, resolve, sep } from "node:path";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { quoteShort } from "../../lib/text/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import { type Template as GoTemplate, type GoValue, goFunc, parse } from "../gotmpl/index.ts";
import type { Template } from "../runner/index.ts";
import { type BundledFile, bundleText } from "./bundle.ts";
import type { Renderer } from "./renderer.ts";

/**
 * The name of the internal template function that collects the elements of the `for_each` pipeline. The prefix keeps it
 * from conflicting with other functions.
 */
const collectorFunctionName = "disco_element";

/**
 * The maximum length of a file name. File systems allow 255 bytes, but the name of a temporary file is 26 bytes longer
 * than that of its destination.
 */
const nameBytesMax = 229;
/**
 * The maximum length of a path. Linux allows 4,095 bytes, and this leaves room for the longer name of a temporary file.
 */
const pathBytesMax = 4_000;

/**
 * Returns the directory that contains all files of a destination pattern. This is the text before the first template
 * action, up to its last slash: `/etc/sites` for `/etc/sites/{{ .Name }}.conf`.
 */
export function fixedDir(destination: string): string {
	const fixed = destination.split("{{", 1)[0] ?? "";
	// The `x` stands for the variable part, because `dirname` would ignore a trailing slash.
	return dirname(`${fixed}x`);
}

/**
 * Turns one template into many files. It executes the template and its destination for each element of `pipeline`, with
 * the element as dot, and returns a bundle (`bundleText`). An element whose destination is too long for a file name is
 * skipped with a warning, so that it does not block the others.
 *
 * Error: `TEMPLATE_PARSE`. Executions can fail with `TEMPLATE_EXECUTE`, or with `DESTINATION_INVALID` if two elements
 * have the same destination or a destination is outside `fixedDir`.
 */
export async function forEachTemplate(
	renderer: Renderer,
	config: TemplateConfig,
	pipeline: string,
	log: Logger,
): Promise<Template> {
	const { name, recorder } = renderer;
	let elements: GoValue[] = [];
	const functions = new Map(renderer.functions).set(
		collectorFunctionName,
		goFunc("func(any) string", (element: GoValue) => {
			elements.push(element);
			return "";
		}),
	);

	const parseField = (field: string, text: string): GoTemplate => {
		try {
			return parse({ name: "", text, functions });
		} catch (error) {
			throw new DiscoError("TEMPLATE_PARSE", `${name}: ${field}: ${errorMessage(error)}`, { cause: error });
		}
	};

	const executeField = (field: string, template: GoTemplate, data: GoValue): string => {
		try {
			return template.execute({ functions, data, missingKey: "error", onResult: recorder.afterCall });
		} catch (error) {
			throw new DiscoError("TEMPLATE_EXECUTE", `${name}: ${field}: ${errorMessage(error)}`, { cause: error });
		}
	};

	const range = parseField("for_each", `{{ range ${pipeline} }}{{ ${collectorFunctionName} . }}{{ end }}`);
	const destination = parseField("destination", config.destination);
	let previouslySkipped: ReadonlySet<string> = new Set();

	return {
		name,
		text: renderer.text,
		execute: (lookup, pacer) =>
			recorder.render(lookup, async () => {
				elements = [];
				executeField("for_each", range, null);

				const files: BundledFile[] = [];
				const tooLong = new Set<string>();
				for (const element of elements) {
					const path = executeField("destination", destination, element);
					if (isTooLong(path)) tooLong.add(path);
					else files.push({ member: 0, destination: path, text: await renderer.render(element, pacer) });
					if (pacer.isSliceOver()) await pacer.startNextSlice();
				}

				for (const path of tooLong) {
					if (!previouslySkipped.has(path))
						log.warn(`${name}: skipped ${quoteShort(path)}: the name is too long for a file`);
				}
				previouslySkipped = tooLong;

				checkDestinations(name, config.destination, files);
				return bundleText(files);
			}),
	};
}

function isTooLong(path: string): boolean {
	return (
		Buffer.byteLength(resolve(path)) > pathBytesMax ||
		path.split(sep).some((part) => Buffer.byteLength(part) > nameBytesMax)
	);
}

/**
 * Checks that all destinations are inside the pattern's fixed directory and that no two are the same file. This is
 * needed because destinations can contain names from the catalog, which other people control.
 */
function checkDestinations(name: string, pattern: string, files: readonly BundledFile[]): void {
	const dir = resolve(fixedDir(pattern));
	const seen = new Set<string>();

	for (const { destination } of files) {
		const path = resolve(normalize(destination));
		const isInside = path.startsWith(dir.endsWith(sep) ? dir : dir + sep) && !destination.includes("\0");
		if (!isInside || destination.endsWith(sep)) {
			throw new DiscoError("DESTINATION_INVALID", `${name}: destination "${destination}" is not a file in ${dir}`);
		}

		if (seen.has(path)) {
			throw new DiscoError("DESTINATION_INVALID", `${name}: two elements have the destination "${destination}"`);
		}
		seen.add(path);
	}
}
