// Runs the tests of Consul's own Go client with disco instead of `consul`. The last line is `N passed, N failed`.
//
//   node test/go-client/run.mjs VERSION...     needs root, and go-client-tests-VERSION on the path (scripts/test-tools.sh)
//
// The tests start agents on ports that they assume to be free, so all run in a separate network namespace. Each test has a
// second attempt, because an agent must answer within two seconds after its start, and other lanes keep the machine busy.
import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

/** The tests mostly wait. More agents that start at the same time would miss their two seconds on a slow machine. */
const parallel = "2";
const attemptMsMax = 400_000;
const outputBytesMax = 256 * 1024 * 1024;

const excluded = new Set(
	Object.values(JSON.parse(readFileSync(new URL("excluded.json", import.meta.url), "utf8"))).flat(),
);
const folder = mkdtempSync(join(tmpdir(), "disco-go-client-"));

/** Creates a `consul` that reports the version of the API, by which the tests choose what they expect. */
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
	const command = [...inside, "sh", `go-client-tests-${version}`, ...args];
	const { stdout, stderr, error } = spawnSync("unshare", command, {
		cwd: folder,
		// The tests also expect the newer fields.
		env: { ...process.env, DISCO_COMPAT: "", PATH: `${folder}:${process.env.PATH}`, TMPDIR: folder },
		encoding: "utf8",
		timeout: attemptMsMax,
		maxBuffer: outputBytesMax,
	});
	return { text: stdout + stderr, error };
}

/** Returns PASS, FAIL or SKIP for each test. After a panic, the tests that had not ended are missing. */
function outcomes(text) {
	return new Map([...text.matchAll(/^--- (PASS|FAIL|SKIP): (\S+)/gm)].map(([, outcome, name]) => [name, outcome]));
}

function only(names) {
	return ["-test.v", "-test.run", `^(${names.join("|")})$`];
}

function runVersion(version) {
	const listed = goTest(version, ["-test.list", "."]);
	const names = listed.text.split("\n").filter((line) => /^Test\w+$/.test(line) && !excluded.has(line));
	if (names.length === 0) throw new Error(`go-client-tests-${version} lists no tests: ${listed.error ?? listed.text}`);
	const first = goTest(version, [...only(names), "-test.parallel", parallel]);
	const results = outcomes(first.text);
	const again = names.filter((name) => !["PASS", "SKIP"].includes(results.get(name)));
	let { text } = first;
	if (again.length > 0) {
		console.log(`${version}: second attempt of ${again.join(" ")}`);
		text = goTest(version, [...only(again), "-test.parallel", parallel]).text;
		for (const [name, outcome] of outcomes(text)) results.set(name, outcome);
	}
	const failed = names.filter((name) => !["PASS", "SKIP"].includes(results.get(name)));
	if (failed.length > 0) console.log(text);
	for (const name of failed) console.log(`FAIL ${version} ${name}`);
	const count = (outcome) => names.filter((name) => results.get(name) === outcome).length;
	return { passed: count("PASS"), failed: failed.length, skipped: count("SKIP") };
}

try {
	writeConsul();
	const totals = { passed: 0, failed: 0, skipped: 0 };
	for (const version of process.argv.slice(2)) {
		const counts = runVersion(version);
		for (const name of Object.keys(totals)) totals[name] += counts[name];
	}
	console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
	process.exitCode = totals.failed === 0 ? 0 : 1;
} finally {
	rmSync(folder, { recursive: true, force: true });
}
