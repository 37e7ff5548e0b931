// Runs the tests of Consul's own Go client with disco instead of `consul`. The last line is `N passed, N failed`.
// The tests in excluded.json do not run. Those in open.json run and must fail, so that the list stays accurate.
// Those in timed.json have time limits of a second or less, so they run separately, with `timed`.
//
//   node test/go-client/run.mjs VERSION [PART/COUNT [timed]]
//
// Needs root, and consul-api-tests-VERSION on the PATH (scripts/test-tools.sh). The tests start agents on ports that
// they assume to be free, so all run in a separate network namespace.
import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

const runMsMax = 560_000;
const outputBytesMax = 256 * 1024 * 1024;

const listed = (file) => JSON.parse(readFileSync(new URL(file, import.meta.url), "utf8"));
const excluded = new Set(Object.values(listed("excluded.json")).flat());
const open = listed("open.json");
const timed = new Set(listed("timed.json"));
const folder = mkdtempSync(join(tmpdir(), "disco-go-client-"));

/** Creates a `consul` command that reports the API version, which the tests use to choose their expectations. */
function writeConsul() {
	const path = join(folder, "consul");
	const program = resolve("dist/disco.js");
	const lines = [
		"#!/bin/sh",
		`[ "$1" = version ] && exec echo '{"Version":"1.14.4"}'`,
		`exec '${process.execPath}' '${program}' "$@"`,
	];
	writeFileSync(path, `${lines.join("\n")}\n`);
	chmodSync(path, 0o755);
}

function goTest(version, args) {
	const inside = [
		"--net",
		"--pid",
		"--fork",
		"--kill-child",
		"--mount-proc",
		"sh",
		"-c",
		'ip link set lo up; exec "$@"',
	];
	const command = [...inside, "sh", `consul-api-tests-${version}`, ...args];
	const { stdout, stderr, error } = spawnSync("unshare", command, {
		cwd: folder,
		// The tests also expect the newer fields.
		env: { ...process.env, DISCO_COMPAT: "", PATH: `${folder}:${process.env.PATH}`, TMPDIR: folder },
		encoding: "utf8",
		timeout: runMsMax,
		maxBuffer: outputBytesMax,
	});

	return { text: stdout + stderr, error };
}

/** Returns PASS, FAIL or SKIP for each test. After a panic, unfinished tests are missing. */
function outcomes(text) {
	return new Map([...text.matchAll(/^--- (PASS|FAIL|SKIP): (\S+)/gm)].map(([, outcome, name]) => [name, outcome]));
}

/** Returns the names of the tests in one of `count` parts, which are numbered from 1. */
function namesOf(version, isTimed, part, count) {
	const { text, error } = goTest(version, ["-test.list", "."]);
	const names = text.split("\n").filter((line) => /^Test\w+$/.test(line) && !excluded.has(line));
	if (names.length === 0) throw new Error(`consul-api-tests-${version} lists no tests: ${error ?? text}`);
	return names.filter((name) => timed.has(name) === isTimed).filter((_, at) => at % count === part - 1);
}

try {
	writeConsul();
	const [version, share = "1/1", kind] = process.argv.slice(2);
	const names = namesOf(version, kind === "timed", ...share.split("/").map(Number));
	const { text } = goTest(version, ["-test.v", "-test.parallel", "1", "-test.run", `^(${names.join("|")})$`]);
	const results = outcomes(text);
	const failed = names.filter((name) => results.get(name) !== (name in open ? "FAIL" : "PASS"));
	// Print only the tests' messages, without the agents' logs.
	if (failed.length > 0) console.log(text.match(/^(--- FAIL| +\w+\.go:\d+| {8}\t|panic).*/gm)?.join("\n"));
	for (const name of names) if (name in open) console.log(`open ${name}: ${open[name]}`);
	for (const name of failed) console.log(`FAIL ${name}: ${results.get(name) ?? "it did not end"}`);
	const passed = names.filter((name) => !(name in open) && !failed.includes(name));
	console.log(`${passed.length} passed, ${failed.length} failed`);
	process.exitCode = failed.length === 0 ? 0 : 1;
} finally {
	rmSync(folder, { recursive: true, force: true });
}
