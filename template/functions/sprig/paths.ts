import { posix } from "node:path";
import { goFunc } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";

/** Implements Go's `path.Clean`. Unlike `posix.normalize`, it also removes a trailing slash, except from the root. */
const cleanPath = (name: string) => posix.normalize(name).replace(/(.)\/$/, "$1");

const path = {
	base: goFunc("func(string) string", (name: string) => (name === "" ? "." : posix.basename(name) || "/")),
	dir: goFunc("func(string) string", (name: string) => {
		const upToLastSlash = name.slice(0, name.lastIndexOf("/") + 1);
		return upToLastSlash === "" ? "." : cleanPath(upToLastSlash);
	}),
	clean: goFunc("func(string) string", cleanPath),
	ext: goFunc("func(string) string", (name: string) => /\.[^./]*$/.exec(name)?.[0] ?? ""),
	isAbs: goFunc("func(string) bool", (name: string) => name.startsWith("/")),
};

/**
 * Functions for slash-separated paths. The `os` variants are aliases, because every supported operating system uses
 * slashes.
 */
export const sprigPathFunctions: FunctionFamily = {
	...path,
	osBase: path.base,
	osDir: path.dir,
	osClean: path.clean,
	osExt: path.ext,
	osIsAbs: path.isAbs,
};
