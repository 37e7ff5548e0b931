import { expect, test } from "vitest";
import { outsideHeader } from "../../../../protocol/routes/web-ui.ts";
import { loadAgentConfig } from "../../../config/index.ts";
import { parseServiceRegistration } from "../../../registration/index.ts";
import { httpConfig } from "../../../runtime/listening.ts";
import { registrationRules } from "./registration-rules.ts";

const script = { Args: ["true"], Interval: "1s" };
const deny = '-hcl=acl { enabled = true, default_policy = "deny" }';

function register({ from = "192.0.2.9", headers = {}, args = [] as string[], Check = script as object }) {
	const config = loadAgentConfig(["-dev", "-enable-script-checks", ...args], { hostName: "n1", env: {} });
	if (config === undefined) throw new Error("no configuration");

	const http = { ...httpConfig(config, () => config.acl), isOwnAddress: (address: string) => address === "192.0.2.1" };
	const rules = registrationRules({ connectionAddress: () => from, headers }, http);
	return parseServiceRegistration(JSON.stringify({ Name: "web", Check }), rules);
}

test.each([
	["over loopback", { from: "127.0.0.1" }],
	["over a Unix socket", { from: "" }],
	["from this machine's own address", { from: "192.0.2.1" }],
	["if ACLs deny by default", { args: [deny] }],
	["with -compat", { args: ["-compat"] }],
	["if it runs no command", { Check: { TTL: "1s" } }],
])("a check is accepted %s", (_, setup) => {
	expect(register(setup).checks).toHaveLength(1);
});

test.each([
	["from another machine", {}],
	["for a container", { Check: { ...script, DockerContainerID: "web" } }],
	["from a caller that claims to be local", { headers: { "x-forwarded-for": "127.0.0.1" } }],
	["through a local proxy", { from: "127.0.0.1", headers: { "x-forwarded-for": "192.0.2.9" } }],
	["through the web UI's route", { from: "127.0.0.1", headers: { [outsideHeader]: "1" } }],
	["if ACLs allow by default", { args: ["-hcl=acl { enabled = true }"] }],
	["if ACLs would deny, but are off", { args: ['-hcl=acl { default_policy = "deny" }'] }],
])("a script check is refused %s", (_, setup) => {
	expect(() => register(setup)).toThrow(expect.objectContaining({ code: "SCRIPT_CHECKS_OFF" }) as Error);
});

test.each([true, false])("with compat %s, registrations are read as strictly as by Consul, or not", (compat) => {
	const config = { compat, deniesByDefault: false, isOwnAddress: () => false, scriptChecks: false };
	expect(registrationRules({ connectionAddress: () => "", headers: {} }, config).lenient).toBe(!compat);
});
