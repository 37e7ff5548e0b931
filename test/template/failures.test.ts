import { mkdirSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/** Tests that a failure in one template is reported, and that all others are still updated. */
const { path, file, content, daemon } = useDir();

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent?.stop());

/** Templates that fail, and the message in the log. */
const failures: readonly (readonly [template: string, report: string])[] = [
	['contents = "{{ if }}"', "missing value for if"],
	['contents = "{{ (key \\"a\\" | parseJSON).x.y.z }}"', "can't evaluate field"],
	['contents = "{{ service \\"a b|c|d\\" }}"', "invalid format"],
	['contents = "{{ file \\"/no/such/file\\" }}"', "/no/such/file: no such file or directory"],
	['contents = "{{ plugin \\"/no/such/plugin\\" }}"', "executable file not found"],
	['contents = "{{ range services \\"@nowhere\\" }}{{ end }}"', "No path to datacenter"],
	['source = "/no/such/source"', "/no/such/source: cannot read the template"],
	['contents = "{{ key \\"a\\" }}" command = "/no/such/command"', 'command "/no/such/command": no such program'],
	['contents = "{{ key \\"a\\" }}" command = "exit 3"', "non-zero status 3"],
	['contents = "{{ key \\"a\\" }}" command = "kill -9 $$"', "was killed by SIGKILL"],
	[
		'contents = "{{ key \\"a\\" }}" command = "sleep 5" command_timeout = "100ms"',
		"did not finish within its time limit",
	],
	['contents = "{{ key \\"a\\" }}" check = "false {{.Src}}"', "keeping the old file"],
	['contents = "{{ key \\"a\\" }}" user = "no-such-user"', "unknown user no-such-user"],
];

test("one failing template never affects another", async () => {
	await agent.client.kv.put("a", "1");
	mkdirSync(path("folder"));
	const blocks = failures.map(([keys], at) => `template { ${keys} destination = "${path(`bad-${at}`)}" }`);
	file(
		"c.hcl",
		`${blocks.join("\n")}
		template { contents = "x" destination = "${path("folder")}" }
		template { contents = "{{ key \\"a\\" }}" destination = "${path("good")}" }`,
	);

	const program = daemon("-consul-addr", agent.address, "-config", path("c.hcl"));
	for (const value of ["1", "2"]) {
		await agent.client.kv.put("a", value);
		await eventually(`the good file has ${value}`, () => content("good") === value);
	}

	for (const [, report] of failures) await eventually(report, () => program.output().includes(report));
	expect(program.output()).toContain("folder: is a directory");
	expect(program.child.exitCode).toBeNull();
});
