import { expect, it } from "vitest";
import type { Identity } from "../enrollment/identity/index.ts";
import { apiWithIdentity } from "./identity.ts";
import type { Fragment } from "./keys.ts";
import { clientAddresses, listenConfig } from "./listen.ts";

const identity = { kind: "client" } as Identity;

/** Returns where the API listens: `http ADDRESS:PORT` or `https ADDRESS:PORT`. */
function listenAddresses(given: Fragment, by: Identity | undefined): readonly string[] {
	const api = listenConfig(
		given,
		clientAddresses(given, () => {}),
	);
	const { http, https } = apiWithIdentity(api, by, given);
	const lines = (name: string, { addresses, port }: typeof http) =>
		port < 0 ? [] : addresses.map((address) => `${name} ${address}:${port}`);
	return [...lines("http", http), ...lines("https", https)];
}

it.each<[string, Fragment, readonly string[]]>([
	["only loopback by default", {}, ["http 127.0.0.1:8500"]],
	["all addresses", { client_addr: "0.0.0.0" }, ["http 127.0.0.1:8500", "https 0.0.0.0:8501"]],
	["one address", { client_addr: "10.0.0.5" }, ["http 127.0.0.1:8500", "https 10.0.0.5:8501"]],
	[
		"both kinds",
		{ client_addr: "127.0.0.2 ::1 10.0.0.5" },
		["http 127.0.0.2:8500", "http ::1:8500", "https 10.0.0.5:8501"],
	],
	["another port", { client_addr: "10.0.0.5", ports: { https: 443 } }, ["http 127.0.0.1:8500", "https 10.0.0.5:443"]],
	["no HTTPS", { client_addr: "10.0.0.5", ports: { https: -1 } }, ["http 127.0.0.1:8500"]],
	[
		"plain HTTP where the configuration says so",
		{ client_addr: "10.0.0.5", addresses: { http: "10.0.0.5" } },
		["http 10.0.0.5:8500", "https 10.0.0.5:8501"],
	],
	["nothing", { client_addr: "" }, []],
])("the API of a secure cluster listens on %s", (_, given, expected) => {
	expect(listenAddresses(given, identity)).toEqual(expected);
});

it("leaves the addresses of open clusters as they are", () => {
	const given = { client_addr: "10.0.0.5" };
	expect(listenAddresses(given, undefined)).toEqual(["http 10.0.0.5:8500"]);
	expect(listenAddresses(given, { ...identity, stage: "enforced" })).toEqual(["http 10.0.0.5:8500"]);
});
