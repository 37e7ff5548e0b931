// biome-ignore-all lint/suspicious/noTemplateCurlyInString: it is the syntax of the texts

import { parseEnvFile } from "../../../lib/compose/env-file.ts";
import { interpolate } from "../../../lib/compose/variables.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { plainYaml, readYamlDocuments } from "../../../lib/yaml/index.ts";
import type { ProjectFiles } from "../../../registrator/sources/compose/files.ts";
import { readProject } from "../../../registrator/sources/compose/project.ts";
import { filesIn } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const isExpected = withCode("SOURCE_INVALID", "SOURCE_UNREADABLE");
const pathBytesMax = 4096;
const lookup = (name: string) => (name.length > 3 ? undefined : name);

/**
 * Fuzzes Docker Compose files: variables (`.env`), and projects in which every referenced file has the same content.
 */
export const target: Target = {
	bytesMax: 16 * 1024,
	linear: { msPerKiB: 2 },
	samples: () => [
		...filesIn("test/docker/compose-files", /\.(?:env|yaml)$/),
		"export A=1\nB: \"x\\n$A ${C:-${D:+e}}\" # f\nG='$A'\nH\nI=${J:?no}",
	],
	async run(input) {
		const text = input.toString();
		catchExpected(() => parseEnvFile(text, lookup, new Map()), isExpected);
		catchExpected(() => interpolate(text, lookup), isExpected);

		/** As with a real file, the path cannot be longer than the system allows. */
		const read = async (path: string, content: string) => {
			if (path.length > pathBytesMax) throw new DiscoError("SOURCE_UNREADABLE", "name too long");
			return content;
		};

		const files: ProjectFiles = {
			readText: (path) => read(path, path.endsWith("a") ? text : "services: {b: {image: c}}"),
			readOptionalText: (path) => read(path, path.endsWith("/.env") ? "A=b" : text),
			parse: (yaml, name) => readYamlDocuments(yaml, { name }).map(plainYaml),
		};

		await readProject(["/a"], { A: "1" }, files).catch((error: Error) => {
			if (!isExpected(error)) throw error;
		});
	},
};
