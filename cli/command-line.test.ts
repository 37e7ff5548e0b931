import { describe, expect, it } from "vitest";
import { fittedColumns, formatColumns, formatPairs } from "../lib/terminal/columns.ts";
import { runCommandLine } from "./command-line.ts";

async function run(args: readonly string[], env: Record<string, string> = {}) {
	let stdout = "";
	let stderr = "";
	const exitCode = await runCommandLine(args, {
		stdout: (text) => {
			stdout += Buffer.from(text).toString();
		},
		stderr: (text) => {
			stderr += text;
		},
		stdin: async () => Buffer.alloc(0),
		env: { CONSUL_HTTP_ADDR: "127.0.0.1:1", ...env },
	});
	return { exitCode, stdout, stderr };
}

const allCommands = async () => (await run(["complete", "-names", "--", ""])).stdout.trim().split("\n").sort();

describe("command line", () => {
	it.each([
		[[], 127, "", /Usage: disco COMMAND/],
		[["frob"], 127, "", /unknown command "frob"/],
		[["membres"], 127, "", /unknown command "membres"; did you mean "disco members"\?/],
		[["kv", "gte", "a"], 1, "", /did you mean "disco kv get"\?/],
		// A synonym must suggest the command with the same meaning, not one with a similar spelling.
		[["kv", "set", "a", "b"], 1, "", /did you mean "disco kv put"\?/],
		[["KV", "get"], 127, "", /did you mean "disco kv"\?/],
		[["intention", "list"], 127, "", /no service mesh/],
		[["help", "kv", "get"], 0, /-separator/, /^$/],
		[["kv", "help", "get"], 0, /-separator/, /^$/],
		[["-http-addr=a", "members"], 127, "", /as in disco COMMAND -http-addr=a/],
		[["kv", "get", "-recurs", "a"], 1, "", /unknown option -recurs \(did you mean -recurse\?\)/],
		[["status", "-consul-addr=a"], 1, "", /unknown option -consul-addr \(did you mean -http-addr\?\)/],
		[["agent", "-config=a"], 1, "", /unknown option -config \(did you mean -config-file\?\)/],
		[["toString"], 127, "", /unknown command "toString"/],
		[["--help"], 0, /Usage: disco COMMAND/, /^$/],
		[["version"], 0, /^disco v\d/, /^$/],
		[["--version"], 0, /^disco v\d/, /^$/],
		[["version", "-format=json"], 0, /^\{"Version"/, /^$/],
		[["kv"], 1, "", /Usage: disco kv COMMAND/],
		[["kv", "toString"], 1, "", /unknown command "disco kv toString"/],
		[["kv", "frob"], 1, "", /unknown command "disco kv frob"/],
		[["kv", "get", "-h"], 0, /-separator/, /^$/],
		[["kv", "get"], 1, "", /one KEY/],
		[["kv", "get", "a", "-http-addr=127.0.0.1:3"], 1, "", /127\.0\.0\.1:3/],
		[["kv", "get", "a", "-h"], 0, /-separator/, /^$/],
		[["kv", "get", "a", "--", "-detailed"], 1, "", /too many arguments: "-detailed"/],
		[["kv", "put", "a", "-5"], 1, "", /cannot reach the agent/],
		[["kv", "put", "a", "b", "-acquire"], 1, "", /-session/],
		[["lock", "a", "ls", "-n=0"], 1, "", /127\.0\.0\.1:1/],
		[["exec", "ls", "-l"], 1, "", /cannot reach the agent/],
		[["event", "payload", "-name=x", "-tag=v"], 1, "", /-tag needs -service/],
		[["services", "help"], 0, /services \[options\] \[NAME\].*deregister/s, /^$/],
		[["services", "regster", "-name=x"], 1, "", /did you mean "disco services register"\?/],
		[["services", "-stale", "list"], 1, "", /"disco services -- list" for a service with this name/],
		[["services", "--", "list"], 1, "", /cannot reach the agent/],
		[["services", "register", "-check-tcp=1", "f.hcl"], 1, "", /not both/],
		[["kv", "get", "-nope", "a"], 1, "", /unknown option -nope/],
		[["kv", "put", "-acquire", "a"], 1, "", /-session/],
		[["kv", "put", "-base64", "a", "***"], 1, "", /not base64; nothing was written/],
		[["kv", "put", "a", "@/nonexistent"], 1, "", /\/nonexistent cannot be read/],
		[["kv", "delete", "-cas", "a"], 1, "", /-modify-index greater than 0/],
		[["kv", "get", "a"], 1, "", /cannot reach the agent at http:\/\/127\.0\.0\.1:1/],
		[["services", "register"], 1, "", /nothing to register/],
		[["services", "register", "-name=x", "f.hcl"], 1, "", /not both/],
		[["members", "-status=(("], 1, "", /not a valid regular expression/],
		[["agent", "-frob"], 1, "", /unknown option -frob/],
		[["agent"], 1, "", /data_dir is missing/],
		[["validate"], 1, "", /nothing to check/],
		[["completion", "tcsh"], 1, "", /unsupported shell "tcsh"; expected bash, zsh or fish/],
		[["catalog", "nodes", "-format=xml"], 1, "", /must be pretty or json \(got "xml"\)/],
		[["watch", "-type=frob"], 1, "", /unknown watch type "frob"/],
		[["lock", "a"], 1, "", /expected a PREFIX and the COMMAND/],
		[["lock", "-n=0", "a", "b"], 1, "", /-n must be at least 1 \(got 0\)/],
		[["event"], 1, "", /-name is missing/],
		[["event", "-name=x", "-node=(("], 1, "", /"\(\(" is not a regular expression/],
		[["event", "-name=x", "-tag=v"], 1, "", /-tag needs -service/],
		[["exec"], 1, "", /the COMMAND/],
		[["join"], 1, "", /the ADDRESS/],
		[["keyring"], 1, "", /exactly one of -install/],
		[["keyring", "-list", "-relay-factor=6"], 1, "", /-relay-factor must be between 0 and 5 \(got 6\)/],
		[["monitor", "-log-level=frob"], 1, "", /invalid value "frob"; expected one of trace/],
		[["operator", "raft", "remove-peer"], 1, "", /exactly one of -address and -id/],
		[["reachability", "x"], 1, "", /options only/],
		[["reachability", "-timeout=soon"], 1, "", /-timeout: "soon"/],
		[["reachability", "-h"], 0, /-verbose/, /^$/],
		[["rtt"], 1, "", /one or two NODEs/],
		[["snapshot", "inspect", "/nonexistent"], 1, "", /\/nonexistent cannot be read/],
		[["tls", "cert", "create"], 1, "", /exactly one of -server, -client and -cli/],
		[["kv", "mv", "-recurse", "a/", "a/b/"], 1, "", /moved into themselves/],
		[["kv", "cp", "a", "a"], 1, "", /are both a/],
		[["dev", "-bind=here"], 1, "", /-bind: "here" is not an IP address/],
	])("%j ends with %d", async (args, exitCode, stdout, stderr) => {
		const outcome = await run(args);
		expect(outcome.exitCode).toBe(exitCode);
		expect(outcome.stdout).toMatch(stdout);
		expect(outcome.stderr).toMatch(stderr);
		// The list of commands is printed only if there is no suggestion.
		if (exitCode === 1 && args.length > 1 && !outcome.stderr.includes("\n\nUsage: "))
			expect(outcome.stderr.trim().split("\n")).toHaveLength(1);
	});

	it("breaks help texts at 80 columns, and every command has one", async () => {
		const visit = async (path: readonly string[]): Promise<void> => {
			const { exitCode, stdout } = await run([...path, "-h"]);
			expect({ path, exitCode }).toEqual({ path, exitCode: 0 });
			const tooLong = stdout
				.split("\n")
				.filter((line) => line.length > 80 && !line.startsWith("  disco") && !line.startsWith("Usage"));
			expect({ path, tooLong }).toEqual({ path, tooLong: [] });
			if (!/^Usage: disco(?:.* COMMAND \[options\]| services \[)/.test(stdout)) return;
			const names = stdout.split("\n").flatMap((line) => /^ {2}([a-z][a-z-]*) {2,}/.exec(line)?.[1] ?? []);
			for (const name of names) await visit([...path, name]);
		};
		for (const name of await allCommands()) await visit([name]);
	});

	it("lists the main commands in groups, and every command once with -all", async () => {
		const names = (text: string) => text.split("\n").flatMap((line) => /^ {2}([a-z-]+) {2,}\w/.exec(line)?.[1] ?? []);
		const short = (await run(["help"])).stdout;
		expect(short).toMatch(
			/^Usage: disco COMMAND \[OPTIONS\]\n\nStart here\n {2}dev {12}Try disco with sample services\n/,
		);
		expect(names(short)).toHaveLength(18);
		expect(names(short)).toContain("login");
		const all = (await run(["help", "-all"])).stdout;
		expect(names(all).sort()).toEqual(await allCommands());
		expect(all.split("\n").filter((line) => line.length > 80)).toEqual([]);
	});

	it("keeps Consul's rules with DISCO_COMPAT", async () => {
		const env = { DISCO_COMPAT: "1" };
		expect((await run(["kv", "get", "a", "-detailed"], env)).stderr).toContain('too many arguments: "-detailed"');
		expect(await run(["services"], env)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("Usage:") });
	});

	it.each([
		[["complete", "-names", "--", "ope"], "operator\n"],
		[["complete", "-names", "--", "operator", "raft", ""], "list-peers\nremove-peer\ntransfer-leader\n"],
		[["complete", "-names", "--", "rea"], "reachability\n"],
		[["complete", "-names", "--", "reachability", "-ver"], "-verbose\n"],
		[["complete", "-names", "--", "kv", "get", "-rec"], "-recurse\n"],
		[["complete", "-names", "--", "kv", "get", "--rec"], "-recurse\n"],
		[["complete", "-names", "--", "kv", "get", "-recurse", ""], ""],
		[["complete", "-names", "--", "frob", ""], ""],
		[["complete", "-names", "--", "help", "kv", "g"], "get\n"],
		[["complete", "-names", "--", "routes", "-form"], "-format\n"],
		// The agent is unreachable.
		[["complete", "-names", "--", "kv", "get", ""], ""],
		[["complete", "-names", "--", "services", "re"], "register\n"],
		[["complete", "-names", "--", "agent", "-data"], "-data-dir\n-datacenter\n"],
	])("%j", async (args, stdout) => {
		expect(await run(args)).toEqual({ exitCode: 0, stdout, stderr: "" });
	});

	it.each(["bash", "zsh", "fish"])("completion for %s", async (shell) => {
		expect((await run(["completion", shell])).stdout).toContain("disco");
	});

	it("takes the second name of a variable before the first", async () => {
		const { stderr } = await run(["kv", "get", "a"], { DISCO_HTTP_ADDR: "127.0.0.1:2" });
		expect(stderr).toContain("127.0.0.1:2");
	});
});

it("columns are as wide as their widest cell, pairs are sorted", () => {
	expect(
		formatColumns([
			["Node", "ID"],
			["n", "123456"],
			["longer", ""],
		]),
	).toBe("Node    ID\nn       123456\nlonger\n");
	expect(formatPairs({ b: "2", a: "1" })).toBe("a=1, b=2");
	expect(formatPairs(null)).toBe("");
});

it("a table that is too wide for the terminal loses columns, or becomes blocks", () => {
	const rows = [
		["Node", "ID", "Meta"],
		["n1", "123456789", "a=1, b=2"],
	];
	const table = (width: number | undefined, expendable: readonly string[]) =>
		fittedColumns(rows, { width, expendable });
	expect(table(undefined, ["ID"])).toBe("Node  ID         Meta\nn1    123456789  a=1, b=2\n");
	expect(table(20, ["ID"])).toBe("Node  Meta\nn1    a=1, b=2\n");
	expect(table(20, [])).toBe("n1\n  ID    123456789\n  Meta  a=1, b=2\n");
	expect(table(12, [])).toBe("n1\n  ID    123456789\n  Meta  a=1,\n        b=2\n");
});
