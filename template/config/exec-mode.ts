import { DiscoError } from "../../lib/errors.ts";
import type { Command } from "../../lib/process/command.ts";
import type { ExecMode } from "./types.ts";

/** Matches `reload`, `reload.sh` and `force-reload`, but not `preload`. */
const reload = /(?<![a-z])reload(?![a-z])/i;

/**
 * Returns how to run the `-exec` command. If no mode is configured, it guesses from the command's words: a command that
 * mentions "reload" probably exits after reloading another program, and any other is a program to supervise. `mayGuess`
 * is false if other settings already imply a supervised program. Error: `CONFIG_VALUE_INVALID`.
 */
export function resolveExecMode(given: string | undefined, command: Command, mayGuess: boolean): ExecMode {
	if (given === "supervise" || given === "command") return given;
	if (given !== undefined && given !== "auto") {
		throw new DiscoError(
			"CONFIG_VALUE_INVALID",
			`exec.mode: invalid value "${given}"; expected auto, supervise or command`,
		);
	}
	if (!mayGuess) return "supervise";

	const words = ("argv" in command ? command.argv : [command.text]).flatMap((text) => text.split(/[\s;&|()'"]+/));
	// Ignore `NAME=VALUE` words and the directories of paths, because they do not indicate what the command does.
	const names = words.filter((word) => !word.includes("=")).map((word) => word.slice(word.lastIndexOf("/") + 1));

	const found = names.filter((name) => reload.test(name));
	if (found.length === 0) return "supervise";
	// An option such as `--reload` is weaker evidence, because long-running servers have such options too.
	return found.every((name) => name.startsWith("-")) ? "reload-option" : "reload-word";
}
