import { DiscoError } from "../../lib/errors.ts";
import { nearest } from "../../lib/text/nearest.ts";

/** Where containers, or services that are treated like containers, come from (`-source`). */
export type SourceOption =
	| { readonly kind: "docker" }
	| { readonly kind: "compose" | "dir"; readonly path: string }
	| { readonly kind: "exec"; readonly command: string }
	/** `pattern` selects units, in systemctl's syntax. */
	| { readonly kind: "systemd"; readonly pattern: string };

/**
 * Parses `docker`, `compose=FILE`, `systemd`, `systemd=PATTERN`, `dir=PATH` or `exec=COMMAND`. Error: `OPTION_INVALID`.
 */
export function parseSource(text: string): SourceOption {
	if (text === "docker") return { kind: "docker" };
	if (text === "systemd") return { kind: "systemd", pattern: "*.service" };

	const match = /^(compose|dir|exec|systemd)=(.+)$/s.exec(text);
	if (match?.[2] === undefined) {
		const [kind = ""] = text.split("=", 1);
		const suggestion = nearest(kind, ["docker", "compose", "systemd", "dir", "exec"]);
		const advice = suggestion === undefined || suggestion === kind ? "" : ` (did you mean ${suggestion}?)`;
		throw new DiscoError(
			"OPTION_INVALID",
			`-source: invalid value "${text}"; expected docker, compose=FILE, systemd[=PATTERN], dir=PATH or exec=COMMAND${advice}`,
		);
	}

	if (match[1] === "exec") return { kind: "exec", command: match[2] };
	if (match[1] === "systemd") return { kind: "systemd", pattern: match[2] };
	return { kind: match[1] === "dir" ? "dir" : "compose", path: match[2] };
}
