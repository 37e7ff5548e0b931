import { DiscoError } from "../../lib/errors.ts";
import type { Command } from "../../lib/process/command.ts";
import type { ExecMode } from "./types.ts";

/** Matches `reload`, `reload.sh` and `force-reload`, but not `preload`. */
const reload = /(?<![a-z])reload(?![a-z])/i;

/**
 * Returns how to run the `-exec` command: in the `given` mode, or else in the mode that the command's words suggest.
 * `mayGuess` is false if other settings already imply a supervised program. Error: `CONFIG_VALUE_INVALID`.
 */
export function resolveExecMode(given: string | undefined, command: Command, mayGuess: boolean): ExecMode {
	if (given === "supervise" || given === "command") return given;
	if (given !== undefined && given !== "auto") {
		throw new DiscoError("CONFIG_VALUE_INVALID", `exec.mode: "${given}" is not auto, supervise or command`);
	}
	if (!mayGuess) return "supervise";

	const words = ("argv" in command ? command.argv : [command.text]).flatMap((text) => text.split(/[\s;&|()'"]+/));
	// Directory names and the values of settings do not indicate what the command does.
	const names = words.filter((word) => !word.includes("=")).map((word) => word.slice(word.lastIndexOf("/") + 1));

	const found = names.filter((name) => reload.test(name));
	if (found.length === 0) return "supervise";
	return found.every((name) => name.startsWith("-")) ? "reload-option" : "reload-word";
}
