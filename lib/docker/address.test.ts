import { describe, expect, test } from "vitest";
import { dockerAddress, parseNamedDockerAddresses } from "./address.ts";
import type { Files } from "./context.ts";

/** Returns a disk with these files; sockets are empty files. */
const disk = (contents: Readonly<Record<string, string>>): Files => ({
	exists: (path) => Object.keys(contents).some((known) => known === path || known.startsWith(`${path}/`)),
	readText: (path) => contents[path] ?? "",
});
const sockets = (paths: readonly string[]) => disk(Object.fromEntries(paths.map((path) => [path, ""])));

test.each([
	[{}, ["/var/run/docker.sock", "/tmp/docker.sock"], false, "unix:///var/run/docker.sock"],
	[{}, ["/tmp/docker.sock"], false, "unix:///tmp/docker.sock"],
	[{}, [], false, "unix:///var/run/docker.sock"],
	[{}, ["/var/run/docker.sock"], true, "unix:///tmp/docker.sock"],
	[{ DOCKER_HOST: "unix:///run/x.sock" }, ["/var/run/docker.sock"], true, "unix:///run/x.sock"],
	[{ HOME: "/Users/x" }, ["/Users/x/.docker/run/docker.sock"], false, "unix:///Users/x/.docker/run/docker.sock"],
	[{ HOME: "/Users/x" }, ["/Users/x/.docker/run/docker.sock"], true, "unix:///tmp/docker.sock"],
])("%j with %j (compat %j): %s", (environment, paths, compat, text) => {
	expect(dockerAddress(environment, sockets(paths), compat).text).toBe(text);
});

const meta = (id: string) => `/home/x/.docker/contexts/meta/${id}/meta.json`;
/** The SHA-256 hash of the name, which Docker uses as the directory name. */
const colima = "f24fd3749c1368328e2b149bec149cb6795619f244c5b584e844961215dadd16";
const contexts = {
	"/home/x/.docker/config.json": '{"auths": {}, "currentContext": "colima"}',
	[meta(colima)]: '{"Name": "colima", "Endpoints": {"docker": {"Host": "unix:///home/x/.colima/docker.sock"}}}',
};

describe("the Docker context", () => {
	const find = (
		environment: Readonly<Record<string, string>>,
		files: Readonly<Record<string, string>>,
		compat = false,
	) => dockerAddress({ HOME: "/home/x", ...environment }, disk(files), compat);

	test("is used if it was selected and the usual socket does not exist; DOCKER_CONTEXT is always used", () => {
		const usual = { ...contexts, "/var/run/docker.sock": "" };
		expect(find({}, contexts).text).toBe("unix:///home/x/.colima/docker.sock");
		expect(find({}, usual).text).toBe("unix:///var/run/docker.sock");
		expect(find({ DOCKER_CONTEXT: "colima" }, usual).text).toBe("unix:///home/x/.colima/docker.sock");
		expect(find({ DOCKER_CONTEXT: "default" }, usual).text).toBe("unix:///var/run/docker.sock");
		expect(find({ DOCKER_CONTEXT: "colima", DOCKER_HOST: "unix:///a" }, usual).text).toBe("unix:///a");
		expect(find({ DOCKER_CONTEXT: "colima" }, usual, true).text).toBe("unix:///tmp/docker.sock");
	});

	test("brings its certificates", () => {
		const files = {
			...contexts,
			[meta(colima)]: '{"Endpoints": {"docker": {"Host": "tcp://10.0.0.2:2376"}}}',
			[`/home/x/.docker/contexts/tls/${colima}/docker/ca.pem`]: "",
		};
		const certDir = `/home/x/.docker/contexts/tls/${colima}/docker`;
		expect(find({}, files)).toMatchObject({ kind: "tcp", protocol: "https", host: "10.0.0.2", certDir });
	});

	test.each([
		[
			"is missing",
			{ [meta(colima)]: undefined },
			/^Docker has no context "colima"; run docker context ls to list the contexts$/,
		],
		["has no address", { [meta(colima)]: "{}" }, /^the Docker context "colima" has no address$/],
		["is damaged", { [meta(colima)]: "{" }, /^cannot read \/home\/x\/.*meta\.json: .*; set DOCKER_HOST$/],
		[
			"is at an SSH address",
			{ [meta(colima)]: '{"Endpoints":{"docker":{"Host":"ssh://a"}}}' },
			/^Docker context "colima": .*SSH/,
		],
		["cannot be known", { "/home/x/.docker/config.json": "[" }, /^cannot read \/home\/x\/\.docker\/config\.json: /],
	])("reports that %s", (_, changed, message) => {
		const files = Object.entries({ ...contexts, ...changed }).filter(([, text]) => text !== undefined);
		expect(() => find({}, Object.fromEntries(files) as Record<string, string>)).toThrow(message);
	});
});

test.each([
	[{ DOCKER_HOST: "tcp://10.0.0.1:2375" }, { protocol: "http", host: "10.0.0.1", port: 2375 }],
	[{ DOCKER_HOST: "tcp://10.0.0.1" }, { protocol: "http", port: 2375 }],
	[{ DOCKER_HOST: "tcp://[::1]:99" }, { protocol: "http", host: "::1", port: 99 }],
	[
		{ DOCKER_HOST: "tcp://docker", DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: "/certs" },
		{ protocol: "https", port: 2376, certDir: "/certs" },
	],
])("%j", (environment, expected) => {
	expect(dockerAddress(environment, sockets([]), false)).toMatchObject({ kind: "tcp", ...expected });
});

test.each([
	[["unix:///a.sock"], ["=unix:///a.sock"]],
	[
		["tcp://10.0.0.2:1", "web=tcp://[::1]:2", "tcp://[::1]:2"],
		["10.0.0.2=tcp://10.0.0.2:1", "web=tcp://[::1]:2", "--1=tcp://[::1]:2"],
	],
])("-docker %j", (texts, named) => {
	const found = parseNamedDockerAddresses(texts, {}).map(({ owner, address }) => `${owner}=${address.text}`);
	expect(found).toEqual(named);
});

test("-docker: uses the docker client's certificates, and two hosts cannot have the same name", () => {
	const [found] = parseNamedDockerAddresses(["tcp://a"], { DOCKER_TLS_VERIFY: "1", HOME: "/home/x" });
	expect(found?.address).toMatchObject({ protocol: "https", port: 2376, certDir: "/home/x/.docker" });
	expect(() => parseNamedDockerAddresses(["unix:///a", "unix:///b"], {})).toThrow(/^-docker: two hosts are named ""/);
	expect(() => parseNamedDockerAddresses(["x=ssh://b"], {})).toThrow(
		/^-docker: "ssh:\/\/b" is an SSH address, which is not supported; forward/,
	);
});

test.each(["ssh://host", "unix://", "tcp://", "tcp://host:port"])("DOCKER_HOST %s is refused", (text) => {
	expect(() => dockerAddress({ DOCKER_HOST: text }, sockets([]), false)).toThrow(
		expect.objectContaining({ code: "DOCKER_HOST_INVALID" }),
	);
});

test("Windows: a named pipe needs WSL", () => {
	const windows = () => dockerAddress({}, sockets([]), false, "win32");
	expect(windows).toThrow("Docker on Windows uses a named pipe, which is not supported; run disco-registrator in WSL");
	const given = () => dockerAddress({ DOCKER_HOST: "npipe:////./pipe/docker_engine" }, sockets([]), false);
	expect(given).toThrow(/^DOCKER_HOST: "npipe:.*" is a Windows named pipe, .* in WSL$/);
});
