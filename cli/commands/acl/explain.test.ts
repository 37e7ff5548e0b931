import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { runCommandLine } from "../../command-line.ts";

const dir = mkdtempSync(join(tmpdir(), "acl-explain-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const files = {
	base: 'key_prefix "" { policy = "write" }\nnode_prefix "" { policy = "read" }\n',
	web: `# Rights of the web servers
key_prefix "app/" {
	policy = "read"
}
key "app/secret" { policy = "deny" }
key "config/" { policy = "write" }
service "web" { policy = "write" }
`,
	json: '{"key_prefix": {"app/": {"policy": "deny"}}}',
	latin: Buffer.from('key "Z\xfcrich" { policy = "read" }', "latin1"),
	wrong: 'key "a" { policy = "zap" }',
	printed: JSON.stringify({ ID: "1", Name: "web read", Rules: '\nkey "a" { policy = "read" }', Datacenters: null }),
	read: 'ID:           1\nName:         web read\nDescription:  \nDatacenters:  \nRules:\n\nkey "a" { policy = "read" }\n',
	wrongJson: '{"key": }',
	empty: "# nothing yet\n",
	typo: 'service_prefx "" { policy = "read" }',
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);

/** Runs `disco acl explain`. `+web` is short for `-rules DIR/web`, and DIR is stripped from the output. */
async function explain(line: string, stdin = "", env: Readonly<Record<string, string>> = {}) {
	const args = line
		.split(" ")
		.flatMap((word) => (word.startsWith("+") ? ["-rules", join(dir, word.slice(1))] : [word]));
	const output = { stdout: "", stderr: "" };

	const exitCode = await runCommandLine(["acl", "explain", ...args], {
		stdout: (text) => {
			output.stdout += text.toString().replaceAll(`${dir}/`, "");
		},
		stderr: (text) => {
			output.stderr += text.replaceAll(`${dir}/`, "");
		},
		stdin: async () => Buffer.from(stdin),
		// Nothing listens at this address.
		env: { CONSUL_HTTP_ADDR: "127.0.0.1:1", ...env },
	});

	return { exitCode, ...output };
}

describe("disco acl explain", () => {
	it("names the rule that decides, those that it overrules, and what would allow the request", async () => {
		expect(await explain("+web +base key:write app/color")).toEqual({
			exitCode: 2,
			stderr: "",
			stdout: `Denied: key:write on "app/color"

Decided by
  key_prefix "app/" { policy = "read" }
    web, line 2

Overruled
  key_prefix "" { policy = "write" }
    base, line 1: a longer prefix takes precedence

Allowed with
  key "app/color" { policy = "write" }
`,
		});
	});

	it("names a deny that no rule can override", async () => {
		const { exitCode, stdout } = await explain("+web key:read app/secret");
		expect(exitCode).toBe(2);
		expect(stdout).toContain(
			'no other rule can override them\n  key "app/secret" { policy = "deny" }\n    web, line 5\n',
		);
		expect(stdout).not.toContain("Allowed with");
	});

	it("points to a rule that was probably meant for a prefix", async () => {
		const { stdout } = await explain("+web key:write config/port");
		expect(stdout).toContain('Does not match\n  key "config/" { policy = "write" }\n    web, line 6: key covers only');
	});

	it("explains several requests in one call", async () => {
		const { exitCode, stdout } = await explain("-format=json +web key:read app/a operator:read key:write-prefix app/");
		expect(exitCode).toBe(2);
		const plain = { Overruled: [], Blocking: [], Missing: "", TooNarrow: null };
		const rule = { Policy: "web", Line: 2, Text: 'key_prefix "app/" { policy = "read" }' };
		const secret = { Policy: "web", Line: 5, Text: 'key "app/secret" { policy = "deny" }' };
		expect(JSON.parse(stdout)).toEqual({
			Allowed: false,
			Smallest: 'operator = "read"',
			DefaultPolicy: "deny",
			Needs: [
				{ ...plain, Permission: "key:read", Name: "app/a", Allowed: true, Rule: rule },
				{ ...plain, Permission: "operator:read", Name: "", Allowed: false, Rule: null, Missing: 'operator = "read"' },
				{ ...plain, Permission: "key:write-prefix", Name: "app/", Allowed: false, Rule: rule, Blocking: [secret] },
			],
		});
	});

	it.each(["printed", "read"])("reads a whole policy (%s)", async (file) => {
		const { exitCode, stdout, stderr } = await explain(`+${file} key:read a`);
		expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
		expect(stdout).toContain("policy web read, line 2");
	});

	it("reads rules from the command line and files behind @, as acl policy create does", async () => {
		const { exitCode, stdout } = await explain(
			`-rules operator="read" -rules @${dir}/web operator:read service:write web`,
		);
		expect(exitCode).toBe(0);
		expect(stdout).toContain('operator = "read"\n    -rules, line 1\n');
		expect(stdout).toContain("    web, line 7\n");
	});

	it("ends with one policy for everything that is denied", async () => {
		const { stdout } = await explain("+web operator:read operator:write key:write-prefix config/ key:read config/a");
		expect(stdout.slice(stdout.indexOf("Everything"))).toBe(`Everything is allowed with
  key_prefix "config/" { policy = "write" }
  operator = "write"
`);
	});

	it.each([
		["+web service:write web", ""],
		["+web -default-policy=allow agent:read n1", ""],
		["-service-identity web service:write web service:write web-sidecar-proxy node:read n1", ""],
		["-node-identity n1 node:write n1 service:read web", ""],
		["-templated-policy builtin/dns query:read q", ""],
		["-rules - keyring:write", 'keyring = "write"'],
	])("%s is allowed", async (line, stdin) => {
		const { exitCode, stdout, stderr } = await explain(line, stdin);
		expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
		expect(stdout).toMatch(/^Allowed: /);
		expect(stdout).not.toContain("Denied");
	});

	it.each([
		["+json key:read app/a", 2, ""],
		["-node-identity n1 service:write web", 2, ""],
		["-default-policy=allow +base acl:read", 2, ""],
		[
			"+typo service:read web",
			2,
			'Warning: typo:1:1: unknown resource "service_prefx" has no effect; did you mean service_prefix?\n',
		],
		["+wrong key:read a", 1, 'Error: wrong:1:20: key "a": expected deny, read, list or write, but got "zap"\n'],
		["+latin key:read a", 1, "Error: latin, line 1: not UTF-8 text; save it as UTF-8\n"],
		["+web", 1, "Error: nothing to evaluate: specify a PERMISSION and a NAME, as in key:write app/db\n"],
		["+web key:write", 1, "Error: key:write needs a name, as in key:write web\n"],
		[
			"+web key:wirte a",
			1,
			'Error: "key:wirte" is not a permission such as key:write, service:read or operator:read; did you mean key:write?\n',
		],
		[
			"+web acl:read a",
			1,
			'Error: "a" (after acl:read) is not a permission such as key:write, service:read or operator:read\n',
		],
		["key:read a +empty", 2, "Warning: empty has no rules that take effect\n"],
		["+empty key:read -a", 2, "Warning: empty has no rules that take effect\n"],
		["+empty key:read a", 2, "Warning: empty has no rules that take effect\n"],
		["+wrongJson key:read a", 1, "Error: wrongJson:1:9: expected a value"],
		[
			"+web GET /v1/kv/a",
			1,
			"Error: -rules and identities work only with permissions such as key:write app/db, not with a request or -accessor-id\n",
		],
		[
			"-default-policy=maybe +web key:read a",
			1,
			'Error: option -default-policy: invalid value "maybe"; expected allow or deny\n',
		],
		[
			"-service-identity Web key:read a",
			1,
			'Error: option -service-identity: "Web" is not a valid name; use lower-case letters',
		],
		[
			"-templated-policy builtin/node key:read a",
			1,
			"Error: option -templated-policy: builtin/node needs a name; use -node-identity NAME\n",
		],
		[
			"-templated-policy x key:read a",
			1,
			'Error: option -templated-policy: invalid value "x"; expected one of builtin/dns, ',
		],
		["-rules /nonexistent key:read a", 1, "Error: file /nonexistent cannot be read: ENOENT"],
	])("%s ends with %d", async (line, exitCode, stderr) => {
		const outcome = await explain(line);
		expect(outcome.exitCode).toBe(exitCode);
		expect(outcome.stderr.startsWith(stderr)).toBe(true);
		expect(outcome.stderr === "").toBe(stderr === "");
	});
});

describe("disco acl explain with an agent", () => {
	/**
	 * Runs the command against a fake agent with these responses, keyed by method and path. Also returns the request
	 * bodies that the agent received.
	 */
	async function ask(line: string, responses: Readonly<Record<string, unknown>>) {
		const bodies: unknown[] = [];
		const server = createServer((request, response) => {
			let body = "";
			request.on("data", (piece: Buffer) => {
				body += piece.toString();
			});
			request.on("end", () => {
				const reply = responses[`${request.method} ${request.url}`];
				if (body !== "") bodies.push(JSON.parse(body));
				response.writeHead(reply === undefined ? 404 : 200).end(JSON.stringify(reply));
			});
		});

		await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
		const { port } = server.address() as AddressInfo;

		try {
			return { ...(await explain(line, "", { CONSUL_HTTP_ADDR: `127.0.0.1:${port}` })), bodies };
		} finally {
			server.close();
		}
	}

	it("explains the request of another token, and lists what its response hides", async () => {
		const response = {
			Allowed: true,
			Smallest: "",
			DefaultPolicy: "deny",
			Needs: [],
			Lists: [{ Permission: "key:read", Shown: 2, Hidden: 1, HiddenNames: ["app/secret"] }],
			Token: { AccessorID: "7090591a-1", Description: "web" },
		};
		const { exitCode, stdout, bodies } = await ask("-accessor 7090 get /v1/kv/app/?recurse", {
			"GET /v1/acl/tokens": [{ AccessorID: "7090591a-1" }],
			"POST /v1/acl/explain": response,
		});
		expect(bodies).toEqual([{ AccessorID: "7090591a-1", Method: "GET", Path: "/v1/kv/app/?recurse" }]);
		expect(exitCode).toBe(0);
		expect(stdout).toBe(`Entries with key:read: 2 shown, 1 hidden

Hidden
  "app/secret"

Token 7090591a-1 "web"
`);
	});

	it("asks Consul's agents, which only know whether something is allowed", async () => {
		const { exitCode, stdout, stderr } = await ask("key:write a operator:read", {
			"POST /v1/internal/acl/authorize": [{ Allow: false }, { Allow: true }],
		});
		expect({ exitCode, stderr }).toEqual({ exitCode: 2, stderr: "" });
		expect(stdout).toBe('Denied: key:write on "a"\n\nAllowed: operator:read\n');
	});
});
