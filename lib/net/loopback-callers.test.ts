// These callers decide what is reachable, or who gets a token, by whether an address is on loopback.
import { expect, it } from "vitest";
import { apiWithIdentity } from "../../agent/config/identity.ts";
import { loadAgentConfig } from "../../agent/config/index.ts";
import { ToolLog } from "../../agent/datacenter/tools/tool-log.ts";
import type { Identity } from "../../agent/enrollment/identity/index.ts";
import { visitorAddress } from "../../agent/http/handler/visitors.ts";
import { createCrossSiteGuard } from "../../agent/http/server/cross-site-guard.ts";
import { withToolAccess } from "../../client/tool-access.ts";
import { outsideHeader } from "../../protocol/routes/web-ui.ts";
import type { ServicePort } from "../../registrator/docker/ports.ts";
import { publishingProblem } from "../../registrator/mapping/routes.ts";
import type { Facts } from "../../status/facts.ts";
import { accessRules } from "../../status/rules/access-rules.ts";
import { FakeClock } from "../env/testing/index.ts";
import { selectProxy } from "../fetch/http-proxy.ts";
import { hostPort } from "./ip-address.ts";

const loopback = ["127.0.0.1", "127.200.3.4", "::1"];
const remote = ["10.0.0.1", "128.0.0.1", "12.7.0.1", "1.127.0.1", "0.0.0.0", "::", "::2", "fd00::1", "::1:1"];
const mapped = "::ffff:127.0.0.1";
const lookAlikes = ["localhost.example.com", "127.0.0.1.example.com"];

const guard = createCrossSiteGuard({ nodeName: "n1", compat: false, deniesByDefault: true });
const bracketed = (host: string) => hostPort(host, 8500);

function keepsPlainHttp(address: string): boolean {
	const api = { http: { addresses: [address], port: 8500 }, https: { addresses: [address], port: -1 } };
	return apiWithIdentity(api, {} as Identity, {}).http.addresses.includes(address);
}

function getsLocalToken(host: string): boolean {
	const env = { DISCO_LOCAL_TOKEN_FILE: process.execPath, XDG_CONFIG_HOME: "/nonexistent" };
	return withToolAccess({ address: bracketed(host) }, env).tokenFile !== undefined;
}

function sendsPasswordWithoutWarning(host: string): boolean {
	const login = 'engine_user = "disco" engine_password_file = "/run/password"';
	const args = ["-server", `-engine=etcd://${bracketed(host)}`, "-hcl", login];
	return loadAgentConfig(args, { hostName: "machine", env: {}, addresses: ["10.1.2.3"] })?.warnings.length === 0;
}

function mayRunScripts(host: string): boolean {
	const open = { remoteScripts: true, deniesByDefault: false, writersAllowed: [], machineAddresses: [] };
	const facts = { ...open, httpAddresses: [`tcp://${bracketed(host)}`] } as unknown as Facts;
	return accessRules.flatMap((rule) => rule(facts)).length === 0;
}

function sharesClock(address: string): boolean {
	const log = new ToolLog(new FakeClock(), "n1");
	const steps = [{ Name: "render", StartUs: 5, EndUs: 6 }] as const;
	const change = { Service: "web", Instance: "", Target: "", Since: 1, Index: 2, Steps: steps };
	const tool = { Name: "t", ID: "7", Host: "h", Version: "", StartedAt: "", Ready: true, Summary: "", Files: [] };
	log.recordAnnouncement({ ...tool, Changes: [change], Clock: 7_000 }, address);
	return log.report().Tools[0]?.Changes?.[0]?.Steps[0]?.StartUs === 5;
}

const mayWriteFrom = (host: string) =>
	guard.check("PUT", { host: "10.9.9.9:8500", origin: `http://${bracketed(host)}` }, () => "10.0.0.9") === undefined;
const isCheckedForRebinding = (address: string) =>
	guard.check("GET", { host: "site.example:8500", "sec-fetch-site": "none" }, () => address) !== undefined;
const bypassesProxy = (host: string) =>
	selectProxy({ protocol: "http", host, port: 80 }, { HTTP_PROXY: "proxy.example:3128" }) === undefined;
const isNoAdviceForPublishing = (address: string) =>
	publishingProblem({ innerPort: 80 } as ServicePort, address)?.includes("-p ADDRESS::80") === true;

it.each<[string, (address: string) => boolean, string[], string[]]>([
	["a secure cluster serves plain HTTP only on loopback", keepsPlainHttp, [], [mapped]],
	["only a local agent gets the local token", getsLocalToken, ["localhost", "LOCALHOST"], [mapped, ...lookAlikes]],
	["etcd's password may be unencrypted on loopback", sendsPasswordWithoutWarning, ["localhost"], lookAlikes],
	["remote scripts are safe on loopback", mayRunScripts, ["localhost"], [mapped]],
	["a local tool shares the agent's clock", sharesClock, [], [mapped]],
	["a local page may write", mayWriteFrom, ["localhost", mapped], lookAlikes],
	[
		"despite ACLs, a local browser is checked for DNS rebinding",
		isCheckedForRebinding,
		[mapped],
		["", "::ffff:10.0.0.1"],
	],
	["loopback is reached without a proxy", bypassesProxy, ["localhost", "LOCALHOST", mapped], lookAlikes],
	["nobody is told to publish a port on loopback", isNoAdviceForPublishing, [], ["localhost"]],
])("%s", (_rule, isLocal, alsoLocal, alsoRemote) => {
	const local = [...loopback, ...alsoLocal];
	expect([...local, ...remote, ...alsoRemote].filter((address) => isLocal(address))).toEqual(local);
});

it("a visitor never has a local address", () => {
	const seenAs = (address: string) => visitorAddress({ [outsideHeader]: "1", "x-real-ip": address });
	for (const address of [...loopback, mapped, "localhost", "unix:///run/a"]) expect(seenAs(address)).toBe("0.0.0.0");
	expect(remote.map(seenAs)).toEqual(remote);
});
