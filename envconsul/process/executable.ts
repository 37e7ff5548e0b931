import { accessSync, constants, existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import { startAdvice } from "../../lib/process/start-failure.ts";

/**
 * Resolves a command name to a file. A name that contains a slash is used as is; any other name is looked up in `path`
 * (disco-env's own PATH, not the command's). Errors: `COMMAND_NOT_FOUND`, `COMMAND_NOT_EXECUTABLE`.
 */
export function findExecutable(name: string, path: string | undefined, platform = process.platform): string {
	if (platform === "win32") return findOnWindows(name, path);

	if (name.includes("/")) {
		if (isExecutable(name)) return name;
		if (!existsSync(name)) throw new DiscoError("COMMAND_NOT_FOUND", `command ${name}: no such file`);
		throw new DiscoError("COMMAND_NOT_EXECUTABLE", `command ${name}: it is not executable${startAdvice(name, path)}`);
	}

	for (const dir of (path ?? "").split(delimiter)) {
		const file = join(dir === "" ? "." : dir, name);
		if (isExecutable(file)) return file.includes("/") ? file : `./${file}`;
	}

	throw new DiscoError("COMMAND_NOT_FOUND", `command ${name}: not found in PATH${startAdvice(name, path)}`);
}

/**
 * Finds a command the way Windows does: it searches the current directory first, and also tries the extensions in
 * PATHEXT.
 */
function findOnWindows(name: string, path: string | undefined): string {
	const extensions = ["", ...(process.env["PATHEXT"] ?? ".COM;.EXE;.BAT;.CMD").split(";")];
	const dirs = /[\\/]/.test(name) ? [""] : [".", ...(path ?? "").split(delimiter)];

	for (const dir of dirs) {
		for (const extension of extensions) {
			const file = dir === "" ? name + extension : join(dir, name + extension);
			// Windows runs only files that have an extension.
			if (/\.[^\\/.]+$/.test(file) && existsSync(file)) return file;
		}
	}

	const advice =
		name === "sh"
			? "; a command line needs a Unix shell: pass the program and its arguments separately, or use WSL"
			: "";
	throw new DiscoError("COMMAND_NOT_FOUND", `command ${name}: not found in PATH${advice}`);
}

/**
 * Returns whether a file is executable. Most directories pass this check too, but they rarely shadow a command, and
 * trying to start one fails with a clear error.
 */
function isExecutable(file: string): boolean {
	try {
		accessSync(file, constants.X_OK);
		return true;
	} catch {
		return false;
	}
}
