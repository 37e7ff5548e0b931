import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { parseContainer } from "../docker/container.ts";
import type { DockerEvent } from "../docker/docker.ts";
import { servicesFromContainer } from "../mapping/services-from-container.ts";
import { type ContainerDraft, inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { createPolledSource, createSourceReader, type Declaration, parseSource, type SourceOption } from "./index.ts";
import { parseSystemdDeclarations } from "./systemd.ts";

// Runs the same tests for every source: with Docker's response for a container, and with the same container declared in
// each of the other formats.

let dir: string;
beforeAll(async () => {
	dir = await mkdtemp(join(tmpdir(), "disco-sources-"));
});
afterAll(() => rm(dir, { recursive: true }));

interface Declared {
	readonly [field: string]: unknown;
}

const sources: Readonly<Record<string, (declared: Declared) => Promise<SourceOption>>> = {
	compose: async (declared) => {
		const path = join(dir, "compose.yaml");
		// In a Compose file, a dollar sign must be written twice.
		await writeFile(path, JSON.stringify({ name: "shop", services: { api: declared } }).replaceAll("$", "$$$$"));
		return parseSource(`compose=${path}`);
	},
	dir: async (declared) => {
		const path = await mkdtemp(join(dir, "dir-"));
		await writeFile(join(path, "api.json"), JSON.stringify(declared));
		await writeFile(join(path, "README.md"), "no service");
		return parseSource(`dir=${path}`);
	},
	exec: async (declared) => {
		const path = join(dir, "printed.json");
		await writeFile(path, JSON.stringify({ api: declared }));
		return parseSource(`exec=cat '${path}'`);
	},
};

function read(source: SourceOption, environment: Readonly<Record<string, string>> = {}) {
	if (source.kind === "docker") throw new Error("Docker has no reader");
	return createSourceReader(source, environment)();
}

/** Returns the errors of the services that have one, keyed by container name. */
const problems = (declarations: readonly Declaration[]) =>
	Object.fromEntries(declarations.flatMap((each) => ("problem" in each ? [[each.name, each.problem.message]] : [])));

function services(declarations: readonly Declaration[], internal: boolean) {
	return declarations.flatMap((declaration) => {
		if ("problem" in declaration) throw declaration.problem;
		const container = parseContainer(declaration.inspect);
		return servicesFromContainer(container, undefined, "", { ...plainMapping, internal }).services;
	});
}

/** Returns a container in the format of Docker's own response. */
const fromDocker = (draft: ContainerDraft): Declaration[] => [
	{ id: "web", name: "web", inspect: inspectResponse(draft) as Readonly<Record<string, unknown>> },
];

const cases: readonly [string, ContainerDraft, Declared, boolean][] = [
	[
		"published ports",
		{ published: { "80/tcp": ["0.0.0.0:8001"], "53/udp": ["127.0.0.1:8053"] } },
		{ ports: ["8001:80", "127.0.0.1:8053:53/udp"] },
		false,
	],
	[
		"the long form of a port",
		{ published: { "80/tcp": ["0.0.0.0:8001"] } },
		{ ports: [{ target: 80, published: "8001" }] },
		false,
	],
	[
		"an exposed port, internal",
		{ exposed: ["80/tcp"], networkMode: "front", addresses: { front: "10.1.0.2" } },
		{ expose: [80], networks: { front: { ipv4_address: "10.1.0.2" } } },
		true,
	],
	[
		"the host's network",
		{ exposed: ["5000/tcp"], networkMode: "host" },
		{ expose: ["5000"], network_mode: "host" },
		false,
	],
	[
		"metadata as maps",
		{
			published: { "80/tcp": ["0.0.0.0:8001"] },
			environment: { SERVICE_NAME: "x", SERVICE_TAGS: "a,b" },
			labels: { "disco.service.region": "eu" },
		},
		{
			ports: ["8001:80"],
			environment: { SERVICE_NAME: "x", SERVICE_TAGS: "a,b" },
			labels: { "disco.service.region": "eu" },
		},
		false,
	],
	[
		"metadata as lists",
		{
			published: { "80/tcp": ["0.0.0.0:8001"] },
			environment: { SERVICE_CHECK_HTTP: "/up?a=b" },
			labels: { SERVICE_NAME: "x" },
		},
		{ ports: ["8001:80"], environment: ["SERVICE_CHECK_HTTP=/up?a=b"], labels: ["SERVICE_NAME=x"] },
		false,
	],
	["a port without a port of the host", { exposed: ["80/tcp"] }, { ports: [80] }, false],
];

/**
 * Fakes the output of `systemctl show` (systemd 252) for one unit, because systemd is not running in the test
 * environment.
 */
async function systemd(declared: Declared): Promise<SourceOption> {
	const variables = Object.entries(declared["environment"] as Readonly<Record<string, string>>);
	const quoted = variables.map(([name, value]) => {
		const variable = `${name}=${value}`;
		return /[^\w=/.,:-]/.test(variable) ? `"${variable.replace(/["\\$`]/g, "\\$&")}"` : variable;
	});
	const path = join(dir, "systemctl");
	const shown = `Id=web.service\nEnvironment=${quoted.join(" ")}\nActiveState=active\n\nId=other.service\nActiveState=active\n`;
	await writeFile(`${path}.shown`, shown);
	await writeFile(path, `#!/bin/sh\nexec cat '${path}.shown'\n`);
	await chmod(path, 0o755);
	return parseSource("systemd");
}

const inHostNetwork: readonly [string, readonly string[], Readonly<Record<string, string>>][] = [
	["one port", ["5000/tcp"], { SERVICE_5000_NAME: "x", PATH: "/bin" }],
	[
		"ports and protocols",
		["53/tcp", "53/udp", "80/tcp"],
		{ SERVICE_53_TCP_ID: "a", SERVICE_53_UDP_ID: "b", SERVICE_80_ID: "c" },
	],
	[
		"quotes and blanks",
		["80/tcp"],
		{ SERVICE_80_TAGS: "a b,c", SERVICE_80_CHECK_HTTP: '/x?y="1$2`\\z', SERVICE_NAME: "a\nb" },
	],
];

describe.each(Object.entries({ ...sources, systemd }))("%s, in the host's network", (_, declare) => {
	test.each(inHostNetwork)("%s: registers the same as from Docker", async (_case, exposed, environment) => {
		const source = await declare({
			container_name: "web",
			image: "web",
			network_mode: "host",
			expose: exposed.map((port) => port.replace("/tcp", "")),
			environment,
		});
		const draft = { image: "web", exposed, networkMode: "host", environment };
		const found = services(await read(source, { PATH: `${dir}:/usr/bin:/bin` }), false);
		const comparable = (each: object) => ({ ...each, containerHostName: "" });
		expect(found.map(comparable)).toEqual(services(fromDocker(draft), false).map(comparable));
	});
});

describe("systemd", () => {
	const unit = (id: string, environment: string, state = "active") =>
		`Id=${id}\nActiveState=${state}\nEnvironment=${environment}\n`;

	test("registers active units with a port; an instance of a template unit has the template's name", () => {
		const shown = [
			unit("apachet@8080.service", "SERVICE_8080_TAGS=web"),
			unit("ended.service", "SERVICE_80_NAME=x", "inactive"),
			unit("plain.service", "LANG=C"),
			unit("worker.service", "SERVICE_REGISTER=ip", "reloading"),
		].join("\n");
		const found = services(parseSystemdDeclarations(shown, "test"), false);
		expect(found.map(({ id, name, address, port }) => `${id} ${name} ${address}:${port}`)).toEqual([
			"host:apachet@8080:8080 apachet 192.0.2.1:8080",
			"host:worker:0 worker 192.0.2.1:0",
		]);
	});
});

describe.each(Object.entries(sources))("%s", (_, declare) => {
	test.each(cases)("%s: registers the same as from Docker", async (_case, draft, declared, internal) => {
		const source = await declare({ container_name: "web", hostname: "inner", image: "acme/foobar:1.2", ...declared });
		expect(services(await read(source), internal)).toEqual(services(fromDocker(draft), internal));
	});

	test.each([
		[{ ports: ["x:y"] }, /ports: "x:y" is not a port; use a form such as 80, 8001:80/],
		[{ ports: 80 }, /ports: must be a list, not 80/],
		[{ labels: 5 }, /labels: must be a map or a list/],
		[{ environment: ["SERVICE_NAME = x"] }, /environment: "SERVICE_NAME =" has a space before the equals sign; use/],
		[{ image: {} }, /image: must be text, not a map/],
		[
			{ ports: ["8080-8081:80"] },
			/ports: Docker would choose any port in 8080-8081 for container port 80; publish a single port$/,
		],
		[{ ports: ["8080-8082:80-81"] }, /ports: 8080-8082:80-81: the two ranges differ in length$/],
		[{ ports: ["70000:80"] }, /ports: "70000" is not a port; ports are numbers from 1 to 65535$/],
		[{ ports: ["1-2000:1-2000"] }, /more than 1000 ports$/],
		[{ expose: ["0"] }, /expose: "0" is not a port/],
		[{ ports: ["80/icmp"] }, /ports: "icmp" is not a protocol; use tcp, udp or sctp$/],
	])("%j is a problem of this service that names the field", async (declared, message) => {
		const found = problems(await read(await declare(declared)));
		expect(Object.values(found)).toEqual([expect.stringMatching(message)]);
		expect(Object.keys(found)).toEqual([expect.stringMatching(/^(shop-)?api(-1)?$/)]);
	});
});

test("a Compose file: names, variables, profiles", async () => {
	const path = join(dir, "more.yaml");
	await writeFile(
		path,
		`services:
  web: { image: "acme/\${IMAGE:-api}", ports: ["\${PORT}:80"], environment: { SERVICE_80_PRICE: "1$$" } }
  tool: { image: x, profiles: [debug], ports: ["9:9"] }
`,
	);
	const project = dir.split("/").at(-1)?.toLowerCase();
	const [service, ...others] = services(await read(parseSource(`compose=${path}`), { PORT: "8001" }), false);
	expect(service).toMatchObject({ id: `host:${project}-web-1:80`, name: "api", port: 8001, meta: { price: "1$" } });
	expect(others).toEqual([]);
});

test("a Compose file: services with a build, and services without containers", async () => {
	const path = join(dir, "built.yaml");
	await writeFile(
		path,
		`name: shop
services:
  web: { build: ., ports: ["80:80"] }
  none: { image: x, scale: 0, ports: ["81:80"] }
  never: { image: x, deploy: { replicas: "\${WORKERS:-0}" }, ports: ["82:80"] }
  both: { image: x, scale: 1, deploy: { replicas: 0 }, ports: ["83:80"] }
`,
	);

	const found = services(await read(parseSource(`compose=${path}`)), false);
	expect(found.map(({ id, name }) => `${id} ${name}`)).toEqual([
		"host:shop-web-1:80 shop-web",
		"host:shop-both-1:80 x",
	]);
});

test("quickly refuses files that include others twice", async () => {
	const path = (level: number) => join(dir, `level-${level}.yaml`);
	for (let level = 0; level < 40; level++) {
		await writeFile(path(level), JSON.stringify({ include: [path(level + 1), path(level + 1)] }));
	}
	await writeFile(path(40), JSON.stringify({ services: { web: { image: "x" } } }));
	await expect(read(parseSource(`compose=${path(0)}`))).rejects.toThrow("more than 1000 files");
});

test("keeps all digits of long numbers in JSON", async () => {
	const printed = '{"a": {"image": "x", "environment": {"LONG": 123456789012345678, "SHORT": 1.5}}}';
	const [declaration] = await read(parseSource(`exec=echo '${printed}'`));
	expect(declaration).toMatchObject({ inspect: { Config: { Env: ["LONG=123456789012345678", "SHORT=1.5"] } } });
});

test.each([
	["compose=/nowhere/c.yaml", /^\/nowhere\/c.yaml: no such file or directory$/],
	["dir=/nowhere", /^\/nowhere: no such file or directory$/],
	["exec=exit 3", /^-source exec=exit 3: failed with exit code 3$/],
	["exec=echo a >&2; echo why >&2; exit 1", /: failed with exit code 1: why$/],
	["exec=yes", /^-source exec=yes: printed more than 4194304 bytes$/],
	["exec=echo nonsense", /^-source exec=echo nonsense: Unexpected token/],
	["systemd", /^-source systemd: systemctl was not found; this source needs systemd$/],
	["exec=echo []", /must print a JSON object$/],
])("%s fails with one line", async (text, message) => {
	await expect(read(parseSource(text), { PATH: "/nowhere" })).rejects.toThrow(message);
});

test.each(["", "podman", "dir=", "compose"])('-source "%s" is refused', (text) => {
	expect(() => parseSource(text)).toThrow(
		`-source: invalid value "${text}"; expected docker, compose=FILE, systemd[=PATTERN], dir=PATH or exec=COMMAND`,
	);
});

test.each([
	["dockr", "did you mean docker?"],
	["compse=x.yaml", "did you mean compose?"],
])('-source "%s" causes a suggestion', (text, suggestion) => {
	expect(() => parseSource(text)).toThrow(suggestion);
});

test("an error in JSON has its line and advice", async () => {
	const path = await mkdtemp(join(dir, "mistake-"));
	await writeFile(join(path, "web.json"), '{\n  "image": "nginx",\n  "ports": ["80:80",]\n}\n');
	const [web] = Object.values(problems(await read(parseSource(`dir=${path}`))));
	expect(web).toBe(`${path}/web.json:3:21: expected a value, found "]"; delete the comma before it`);
});

test("new and changed services start, missing ones end, and a failed read ends the stream", async () => {
	const clock = new FakeClock();
	const declared = (id: string, inspect = {}): Declaration => ({ id, name: id, inspect });
	let now: readonly Declaration[] | Error = [declared("a")];

	const source = createPolledSource(
		"test",
		async () => {
			if (now instanceof Error) throw now;
			return now;
		},
		clock,
	);

	const events: string[] = [];
	const onEvent = ({ kind, containerId }: DockerEvent) => void events.push(`${kind} ${containerId}`);
	const { signal } = new AbortController();
	const ended = source.follow({ signal, onOpen: () => events.push("open"), onEvent }).catch((error: unknown) => error);
	await clock.advanceAsync(2_000);
	now = [declared("a", { Config: {} }), declared("b")];
	await clock.advanceAsync(2_000);
	now = [declared("b")];
	await clock.advanceAsync(2_000);

	expect(events).toEqual(["open", "start a", "start b", "die a"]);
	now = new Error("half written");
	await clock.advanceAsync(2_000);
	expect(await ended).toBe(now);
});

test("the published examples", async () => {
	const registered = async (source: string) =>
		services(await read(parseSource(source)), false).map(({ id, name, port, tags, meta, drainMs, check }) => ({
			line: `${id} ${name} ${port} [${tags.join(" ")}] ${drainMs}`,
			meta,
			check,
		}));
	const shop = { team: "shop" };
	const http = { HTTP: "http://192.0.2.1:5000/health", Interval: "2s" };

	expect(await registered("compose=examples/registrator/compose.yaml")).toEqual([
		{ line: "host:shop-api-1:5000 api 5000 [v1 public] 10000", meta: shop, check: http },
		{ line: "host:shop-api-1:9090 api-metrics 9090 [] 10000", meta: shop, check: undefined },
	]);
	expect(await registered("dir=examples/registrator/services")).toEqual([
		{
			line: "host:worker:5100 worker 5100 [plain] 10000",
			meta: {},
			check: { TCP: "192.0.2.1:5100", Interval: "10s" },
		},
	]);
});
