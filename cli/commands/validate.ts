import { hostname } from "node:os";
import { createConfigReader, validateFragments } from "../../agent/config/index.ts";
import { checkDefinitions } from "../../agent/runtime/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { simpleCommand } from "../command.ts";
import { existingFiles } from "../input/late-options.ts";

export const validate = simpleCommand({
	usage: "[options] FILE or DIR ...",
	about: "Check configuration files as an agent would read them.",
	examples: ["disco validate /etc/disco.d"],
	flags: {
		"config-format": { kind: "string", usage: "Format of files with another extension: hcl or json" },
		quiet: { kind: "bool", usage: "Print nothing if the configuration is valid" },
	},
	literal: existingFiles,
	async run({ values, rest }, io) {
		const format = values["config-format"];
		if (format !== undefined && format !== "hcl" && format !== "json") {
			throw new DiscoError(
				"FLAG_VALUE_INVALID",
				`option -config-format: invalid value "${format}"; expected hcl or json`,
			);
		}
		if (rest.length === 0) throw new DiscoError("ARGUMENT_INVALID", "nothing to check; specify a FILE or DIR");

		const skipped: string[] = [];
		const compat = io.env["DISCO_COMPAT"] === "1";
		const reader = createConfigReader({ format, compat, warn: (text) => skipped.push(text) });
		const fragments = rest.flatMap((path) => reader.readPath(path));
		reader.finish();

		// If every file was skipped, nothing has been validated, so fail with the first reason.
		const [reason] = skipped;
		if (fragments.length === 0 && reason !== undefined) throw new DiscoError("CONFIG_UNREADABLE", reason);

		const config = validateFragments(fragments, { hostName: hostname(), env: io.env });
		checkDefinitions(config);

		if (values.quiet !== true) {
			for (const warning of [...skipped, ...config.warnings]) io.stderr(`Warning: ${warning}\n`);
			io.stdout("Configuration is valid!\n");
		}
		return 0;
	},
});
