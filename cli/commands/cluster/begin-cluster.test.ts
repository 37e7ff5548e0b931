import { expect, it, onTestFinished } from "vitest";
import { loadAgentConfig } from "../../../agent/config/index.ts";
import { readIdentity } from "../../../agent/enrollment/identity/index.ts";
import { startAgent } from "../../../agent/runtime/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { freePort } from "../../../test/agent/support.ts";
import { openTerminal, refusal, success } from "../../testing/terminal.ts";

it("a restore with the identity refuses while a server of that cluster runs", async () => {
	const { disco, home, env } = await openTerminal();
	const host = "127.0.0.1";
	const init = `cluster init -prepare -node=s1 -bind=${host}`;
	await disco(`${init} -data-dir=~/old`);

	const args = [`-data-dir=${home.path("old")}`, `-bind=${host}`, "-dns-port=-1", "-serf-wan-port=-1", "-grpc-port=-1"];
	for (const name of ["http", "https", "server", "serf-lan"]) args.push(`-${name}-port=${await freePort(host)}`);
	const config = loadAgentConfig(args, { hostName: "s1", env: {} });
	if (config === undefined) throw new Error("unreachable: the arguments do not include -help");
	env["CONSUL_HTTP_ADDR"] = `${host}:${config.http.port}`;
	env["CONSUL_HTTP_TOKEN"] = config.identity?.founding?.managementToken ?? "";

	const server = await startAgent(config, { logger: silentLogger });
	onTestFinished(() => server.close());
	await expect.poll(() => disco("cluster token list")).toEqual(success);
	expect(await disco("snapshot save ~/backup")).toEqual(success);

	const restore = `${init} -data-dir=~/new -restore=~/backup -restore-identity=~/old/cluster/identity.json`;
	expect(await disco(restore)).toEqual(refusal("is still running"));
	expect(readIdentity(home.path("new"))).toBeUndefined();
});
