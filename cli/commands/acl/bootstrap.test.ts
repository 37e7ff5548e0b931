import { rmSync } from "node:fs";
import { expect, it } from "vitest";
import { scratchDir } from "../../../test/support/scratch.ts";
import { Failure, inTurn, runScripted } from "../../testing/scripted-agent.ts";
import { bootstrap } from "./bootstrap.ts";

const token = { SecretID: "new-secret" };
const repeated = new Failure(403, "ACL bootstrap no longer allowed (reset index: 42)");
/** The leader has removed the file itself before it sends this error. */
const failsAfterReset = new Failure(400);
const resetFile = "acl-bootstrap-reset";

/** Runs the command, in whose words `~` is a data directory. `seen` has what each request found in that directory. */
async function run(line: string, ...replies: unknown[]) {
	const dir = scratchDir({ "secrets/first": "from-file\n" });
	const seen: unknown[] = [];
	const next = inTurn(...replies);
	const hasResetFile = () => dir.list().includes(resetFile);
	const respond = () => {
		seen.push(hasResetFile() && dir.isPrivate(resetFile) && dir.read(resetFile));
		const reply = next();
		if (reply === failsAfterReset) rmSync(dir.path(resetFile), { force: true });
		return reply;
	};

	const args = `-format=json ${line}`
		.trim()
		.split(" ")
		.map((word) => word.replace("~", dir.path()));
	const script = { "PUT /v1/acl/bootstrap": respond, "GET /v1/status/leader": "10.0.0.1:8300" };
	const outcome = await runScripted(bootstrap, args, script, { input: "from-input" });
	return { ...outcome, seen, leavesResetFile: hasResetFile() };
}

it.each([
	["", ""],
	["~/secrets/first", '{"BootstrapSecret":"from-file"}'],
	["-", '{"BootstrapSecret":"from-input"}'],
	["-reset -data-dir=~", ""],
])("the first bootstrap with %j sends %j, and prints the token", async (line, body) => {
	const { result, bodies, stdout, leavesResetFile } = await run(line, token);
	expect([result, bodies.map(String), JSON.parse(stdout), leavesResetFile]).toEqual([0, [body], token, false]);
});

it("a reset writes the index to a private file, and tries again", async () => {
	const { result, seen, stdout } = await run("-reset -data-dir=~", repeated, token);
	expect([result, seen, JSON.parse(stdout)]).toEqual([0, [false, "42"], token]);
});

it.each([
	["a second bootstrap without -reset", "-data-dir=~", [repeated], "HTTP_STATUS", 1],
	["a second file", "~/secrets/first -", [token], "ARGUMENT_INVALID", 0],
	["a reset without a directory", "-reset", [repeated], "ARGUMENT_INVALID", 1],
	["a reset in a missing directory", "-reset -data-dir=~/missing", [repeated], "FILE_UNWRITABLE", 1],
	["a refusal without an index", "-reset -data-dir=~", [new Failure(403)], "HTTP_STATUS", 1],
	["an error that is no refusal", "-reset -data-dir=~", [new Failure(400, repeated.text)], "HTTP_STATUS", 1],
	["a reset on a follower", "-reset -data-dir=~", [repeated], "ACL_RESET_REFUSED", 2],
	["a reset that fails late", "-reset -data-dir=~", [repeated, failsAfterReset], "HTTP_STATUS", 2],
	["a reset that fails", "-reset -data-dir=~", [repeated, new Failure(400)], "HTTP_STATUS", 2],
])("%s leaves no file with which others could get a token", async (_, line, replies, result, requestCount) => {
	const outcome = await run(line, ...replies);
	expect(outcome).toMatchObject({ result, leavesResetFile: false, stdout: "" });
	expect(outcome.writes).toHaveLength(requestCount);
});
