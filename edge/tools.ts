import { createReadStream, existsSync, readdirSync, statSync } from "node:fs";
import { pipeline } from "node:stream/promises";
import { DiscoError } from "../lib/errors.ts";
import { encodeTar, tarFrame } from "../lib/formats/tar.ts";
import { version } from "../lib/version.ts";

const programs = ["disco", "disco-registrator", "disco-template", "disco-env"];
const libraryDir = "lib/disco";
const installCommand = "docker run --rm --log-driver none disco-edge tools | sudo tar -x -C /usr/local";

/**
 * Writes a tar archive of the four programs and their Node binary to standard output, in the same layout as
 * `npm run package`. Error: `USAGE`.
 */
export async function writeTools(args: readonly string[], stop: AbortSignal): Promise<void> {
	if (args.length > 0) throw new DiscoError("USAGE", `the tools command takes no arguments; run: ${installCommand}`);
	if (process.stdout.isTTY)
		throw new DiscoError(
			"USAGE",
			`the tools command writes a tar archive, which a terminal would corrupt; run it without -t: ${installCommand}`,
		);

	await pipeline(archive(), process.stdout, { signal: stop });
}

/**
 * Yields the archive. It has no entries for `bin/` and `lib/`, because tar would change the owner and mode of the
 * existing directories.
 */
async function* archive(): AsyncGenerator<Uint8Array> {
	const builtMs = statSync("/opt/disco/disco.js").mtimeMs;

	yield tarFrame(`${libraryDir}/`, 0, builtMs, 0o755).before;
	yield* copyEntries(process.execPath, `${libraryDir}/node`);
	yield* copyEntries("/opt/disco", `${libraryDir}/dist`);
	for (const name of ["examples", "LICENSE", "LICENSE.node"]) {
		if (existsSync(`/opt/${name}`)) yield* copyEntries(`/opt/${name}`, `${libraryDir}/${name}`);
	}

	const manifest = JSON.stringify({ name: "disco", version, type: "module" });
	yield* textEntry(`${libraryDir}/package.json`, `${manifest}\n`, builtMs, 0o644);

	// The launchers come last, so that an interrupted installation puts nothing on the PATH.
	for (const program of programs) yield* textEntry(`bin/${program}`, launcherScript(program), builtMs, 0o755);
	// An archive without entries consists of just the end-of-archive marker.
	yield* encodeTar([], builtMs);
}

function launcherScript(program: string): string {
	return `#!/bin/sh
disco_library="$(dirname "$(readlink -f "$0")")/../${libraryDir}"
exec "$disco_library/node" "$disco_library/dist/${program}.js" "$@"
`;
}

async function* copyEntries(path: string, name: string): AsyncGenerator<Uint8Array> {
	const stats = statSync(path);
	if (stats.isDirectory()) {
		yield tarFrame(`${name}/`, 0, stats.mtimeMs, 0o755).before;
		for (const child of readdirSync(path)) yield* copyEntries(`${path}/${child}`, `${name}/${child}`);
		return;
	}

	const isExecutable = (stats.mode & 0o100) !== 0;
	const { before, after } = tarFrame(name, stats.size, stats.mtimeMs, isExecutable ? 0o755 : 0o644);
	yield before;
	yield* createReadStream(path);
	yield after;
}

function textEntry(name: string, text: string, modifiedMs: number, mode: number): readonly Uint8Array[] {
	const content = Buffer.from(text);
	const { before, after } = tarFrame(name, content.length, modifiedMs, mode);
	return [before, content, after];
}
