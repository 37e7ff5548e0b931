import { describe, expect, it } from "vitest";
import { parseServiceRegistration, type RegistrationRules } from "./index.ts";

const parse = (body: unknown, rules: Partial<RegistrationRules> = {}) =>
	parseServiceRegistration(JSON.stringify(body), { source: "api", lenient: true, scriptChecks: true, ...rules });

const port = (Name: string, Port: number) => ({ Name, Port, Default: true });

describe("parseServiceRegistration", () => {
	it("fills in what is not given", () => {
		expect(parse({ name: "web" })).toEqual({
			service: {
				id: "web",
				service: "web",
				kind: "",
				tags: null,
				address: "",
				taggedAddresses: null,
				meta: null,
				port: 0,
				weights: { passing: 1, warning: 1 },
				enableTagOverride: false,
			},
			checks: [],
			token: "",
		});
	});

	it.each([
		["10.0.0.1", ["lan_ipv4", "wan_ipv4"]],
		["2001:db8::1", ["lan_ipv6", "wan_ipv6"]],
		["web.example", []],
		["999.1.1.1", []],
		["::ffff:10.0.0.1", ["lan_ipv4", "wan_ipv4"]],
	])("an address %s is tagged %j", (address, tags) => {
		const { service } = parse({ Name: "web", Address: address, Port: 80 });
		expect(Object.keys(service.taggedAddresses ?? {})).toEqual(tags);
	});

	it("numbers several checks over Check and Checks together, a given id keeps its place", () => {
		const ids = (body: object) =>
			parse({ Name: "web", ID: "w1", ...body }).checks.map(({ content }) => content.checkId);
		expect(ids({ Check: { TTL: "1s" } })).toEqual(["service:w1"]);
		expect(ids({ Check: { TTL: "1s" }, Checks: [{ TTL: "2s", CheckID: "own" }, { TTL: "3s" }] })).toEqual([
			"service:w1:1",
			"own",
			"service:w1:3",
		]);
		expect(ids({ Check: { TTL: "0s", HTTP: "", TLSSkipVerify: false } })).toEqual([]);
		expect(ids({ Check: {}, Checks: [{ TTL: "1s" }] })).toEqual(["service:w1"]);
	});

	it("refuses a check that an empty duration would turn into no check", () => {
		for (const Check of [
			{ TTL: "" },
			{ ttl: "" },
			{ HTTP: "", Interval: "" },
			{ deregister_critical_service_after: "" },
		]) {
			for (const lenient of [true, false])
				expect(() => parse({ Name: "web", Check }, { lenient })).toThrow('time: invalid duration "" in Check.');
		}
		expect(parse({ Name: "web", Check: { TCP: "h:1", Interval: "1s", TTL: "" } }).checks).toHaveLength(1);
	});

	it.each([
		[{ HTTP: "http://x", Interval: "1s" }, "http"],
		[{ HTTP: "http://x", Args: ["true"], Interval: "1s" }, "http"],
		[{ TCP: "x:1", Interval: "1s" }, "tcp"],
		[{ UDP: "x:1", Interval: "1s" }, "udp"],
		[{ TTL: "1s" }, "ttl"],
		[{ TTL: 1_000_000_000 }, "ttl"],
		[{ Args: ["true"], Interval: "1s" }, "script"],
		[{ script_args: ["true"], Interval: "1s" }, "script"],
		[{ Script: "exit 0", Interval: "1s" }, "script"],
		[{ Args: ["true"], DockerContainerID: "c", Interval: "1s" }, "docker"],
		[{ GRPC: "x:1", Interval: "1s" }, "grpc"],
		[{ AliasService: "db" }, "alias"],
	])("%j is a %s check", (check, kind) => {
		const [plan] = parse({ Name: "web", Check: check }).checks;
		expect(plan).toMatchObject({ kind, content: { type: kind, status: "critical" } });
	});

	it("keeps units: durations are milliseconds, shown as Go prints them", () => {
		const check = { http: "http://x", interval: "90s", timeout: "1500ms", deregister_critical_service_after: "1h" };
		const [plan] = parse({ name: "web", check }).checks;
		expect(plan).toMatchObject({
			intervalMs: 90_000,
			timeoutMs: 1_500,
			deregisterCriticalServiceAfterMs: 3_600_000,
			content: { interval: "1m30s", timeout: "1.5s" },
			definition: { HTTP: "http://x", Interval: "1m30s", Timeout: "1.5s", DeregisterCriticalServiceAfter: "1h0m0s" },
		});
	});

	it.each([
		[{ Check: { Name: "x" } }, "TTL must be > 0 for TTL checks"],
		[{ Check: { TTL: "1s", Interval: "1s" } }, "Interval and TTL cannot both be specified"],
		[{ Check: { TTL: "1s", Status: "great" } }, "Status for checks must"],
		[{ Check: { AliasService: "a", TTL: "1s" } }, "Alias"],
		[{ Connect: { SidecarService: { Port: "1" } } }, "field Connect.SidecarService.Port"],
		[{ Proxy: { Upstreams: [{ LocalBindPort: "1" }] } }, "field Proxy.Upstreams[0].LocalBindPort"],
		[{ Locality: { Zone: "z" } }, "zone cannot be set without region"],
		[{ Ports: [{ Name: "a", Port: 1 }] }, "one port must have Default"],
		[{ Ports: [{ Name: " ", Port: 1, Default: true }] }, "Name cannot be empty"],
		[{ Ports: [{ Name: "a", Default: true }] }, 'port "a" must be greater than 0'],
		[{ Ports: [port("a", 1), port("a", 2)] }, 'the name "a" must be unique'],
		[{ Ports: [port("a", 1), port("b", 2)] }, "only one port may have Default"],
		[{ Port: 2, Ports: [port("a", 1)] }, "Cannot set both Port and Ports"],
		[{ Meta: { a: "x".repeat(513) } }, "Value is too long (limit: 512 characters)"],
		[{ Weights: { Passing: 70_000, Warning: 1 } }, "at most 65535"],
	])("refuses %j", (fields, message) => {
		expect(() => parse({ Name: "web", ...fields })).toThrow(message);
	});

	it("gives a service with several ports the default one's number", () => {
		const Ports = [{ name: "http", port: 80 }, port("grpc", 81)];
		const ports = [
			{ name: "http", port: 80, isDefault: false },
			{ name: "grpc", port: 81, isDefault: true },
		];
		const { service } = parse({ Name: "web", Address: "10.0.0.1", Ports });
		expect(service).toMatchObject({ port: 81, ports, taggedAddresses: { lan_ipv4: { port: 81 } } });
		expect(parse({ Name: "web", Port: 81, Ports }).service).toMatchObject({ port: 81, ports });
		expect(parse({ Name: "web", Port: 80, Ports: [] }).service).not.toHaveProperty("ports");
	});

	it("keeps the fields of a mesh with the API's names and types", () => {
		const { service } = parse({
			Name: "web-proxy",
			Kind: "connect-proxy",
			Proxy: {
				destination_service_name: "web",
				mode: "",
				config: { a_b: { c: 0 }, big: 2 ** 60 },
				upstreams: [{ destination_name: "db", local_bind_port: 9 }],
				AccessLogs: { Enabled: true },
			},
			Connect: { sidecar_service: { Port: 1, Check: { TCP: "x:1", Interval: 1e9 } } },
		});

		expect(service).toMatchObject({ kind: "connect-proxy" });
		expect(service.proxy).toEqual({
			DestinationServiceName: "web",
			Config: { a_b: { c: 0 }, big: 2 ** 60 },
			Upstreams: [{ DestinationName: "db", LocalBindPort: 9 }],
		});
		expect(service.connect).toEqual({ SidecarService: { Port: 1, Check: { TCP: "x:1", Interval: "1s" } } });

		const empty = { Proxy: { Mode: "", MeshGateway: {} }, Connect: { Native: false } };
		expect(Object.keys(parse({ Name: "web", ...empty }).service)).toEqual(Object.keys(parse({ Name: "web" }).service));
	});

	it("probes TCP over TLS when the check says so", () => {
		const check = { TCP: "x:1", Interval: "1s", TLSServerName: "x.example" };
		const tls = (fields: object) => parse({ Name: "web", Check: { ...check, ...fields } }).checks[0]?.tls;
		expect(tls({ tcp_use_tls: true })).toEqual({ serverName: "x.example", skipVerify: false });
		expect(tls({})).toBeUndefined();
	});

	it("without leniency is as strict as the reference", () => {
		const strict = (body: unknown) => () => parse(body, { lenient: false });
		expect(strict({ service: { name: "web" } })).toThrow('unknown field "service"');
		expect(strict({ name: "web", checks: { ttl: "1s" } })).toThrow("must be a list");
		expect(strict({ name: "web", check: { script: "true", interval: "1s" } })).toThrow("Script");
	});

	it("refuses commands unless they are switched on for their source", () => {
		const body = { Name: "web", Check: { Args: ["true"], Interval: "1s" } };
		const refusal = (source: RegistrationRules["source"]) => () => parse(body, { source, scriptChecks: false });
		expect(refusal("api")).toThrow("Scripts are disabled");
		expect(refusal("file")).toThrow("set enable_local_script_checks");
		expect(refusal("file")).toThrow(expect.objectContaining({ code: "SCRIPT_CHECKS_OFF" }) as Error);
	});

	it("hides passwords in notes, because everybody can read them", () => {
		const [plan] = parse({ Name: "web", Check: { TTL: "1s", Notes: "see http://a:secret@b/" } }).checks;
		expect(plan?.content.notes).toBe("see http://a:***@b/");
	});
});
