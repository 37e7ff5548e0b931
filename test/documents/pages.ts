import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, onTestFinished } from "vitest";
import { outcome } from "../support/programs.ts";

// Blocks marked `sh` need only an agent, and commands.test.ts runs them. Blocks marked `bash` need more, and the tests
// of the guides run them.

/** Returns a page's blocks in these languages (`sh|bash`), or only those of the section with this heading. */
export function readBlocks(page: string, languages: string, heading?: string): string[] {
	const whole = readFileSync(page, "utf8");
	const text = heading === undefined ? whole : whole.split(/^#{2,} /m).find((part) => part.startsWith(`${heading}\n`));
	if (text === undefined) throw new Error(`${page} has no section "${heading}"`);
	const blocks = text.matchAll(new RegExp(`^( *)\`\`\`(?:${languages})\\n([\\s\\S]*?)^\\1\`\`\`$`, "gm"));
	return [...blocks].map(([, indent = "", block = ""]) => block.replaceAll(new RegExp(`^${indent}`, "gm"), ""));
}

/** Returns a page's first command that begins with these words, on one line. */
export function findPageCommand(page: string, beginning: string): string {
	const lines = readBlocks(page, "sh|bash")
		.join("")
		.replaceAll(/\\\n */g, "")
		.split("\n");
	const line = lines.find((each) => each.startsWith(beginning));
	if (line === undefined) throw new Error(`${page} has no command that begins with "${beginning}"`);
	return line;
}

/**
 * Joins blocks into a script. Each command in `after` is inserted after the first line that begins with its key, to
 * wait as a reader would and to check the result.
 */
export function withChecks(blocks: readonly string[], after: Readonly<Record<string, string>>): string {
	const lines = blocks
		.join("")
		.replaceAll(/\\\n */g, "")
		.split("\n");
	for (const [beginning, commands] of Object.entries(after)) {
		const at = lines.findIndex((line) => line.startsWith(beginning));
		if (at < 0) throw new Error(`no command begins with "${beginning}"`);
		lines[at] += `\n${commands}`;
	}
	return lines.join("\n");
}

/**
 * `soon COMMAND...` retries a command until it succeeds, and `shows TEXT COMMAND...` retries until it prints the text.
 */
const functions = `
soon() { local -; set +x; for _ in $(seq 120); do "$@" && return; sleep 0.5; done; return 1; }
prints() { "\${@:2}" 2>&1 | grep -- "$1" >/dev/null; }
shows() { soon prints "$@"; }
trap 'tail -n 5 *.log || true' EXIT
`;

export interface ScriptOptions {
	/** Executable files to create in the script's directory. Those in `bin/` are on the PATH. */
	readonly files?: Readonly<Record<string, string>>;
	/** Runs the script in the test's network, which is its Docker engine's. Otherwise the script has only loopback. */
	readonly sharesNetwork?: boolean;
	readonly timeoutMs?: number;
}

/**
 * Runs a script in an empty directory with the built programs on the PATH, and asserts that every command succeeds. The
 * script's processes are killed when it exits. Needs root.
 */
export async function expectScript(script: string, options: ScriptOptions = {}): Promise<void> {
	const { files = {}, sharesNetwork = false, timeoutMs = 100_000 } = options;
	const dir = mkdtempSync(join(tmpdir(), "disco-documents-"));
	onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
	mkdirSync(join(dir, "bin"));
	const put = (path: string, text: string) => writeFileSync(join(dir, path), text, { mode: 0o755 });
	for (const program of ["disco", "disco-template", "disco-env", "disco-registrator"])
		put(`bin/${program}`, `#!/bin/sh\nexec "${process.execPath}" "${resolve(`dist/${program}.js`)}" "$@"\n`);
	for (const [path, text] of Object.entries(files)) put(path, text);
	put("script", `${functions}\nset -eux\n${sharesNetwork ? "" : "ip link set lo up"}\n${script}`);

	const namespaces = [...(sharesNetwork ? [] : ["--net"]), "--pid", "--fork", "--kill-child", "--mount-proc"];
	const { exitCode, stdout, stderr } = await outcome("unshare", [...namespaces, "bash", "script"], {
		cwd: dir,
		env: {
			PATH: `${dir}/bin:${process.env["PATH"]}`,
			HOME: dir,
			XDG_CONFIG_HOME: undefined,
			CONSUL_HTTP_ADDR: undefined,
		},
		timeoutMs,
	});
	expect(exitCode, `${stdout.slice(-3000)}\n${stderr.slice(-3000)}`).toBe(0);
}
