import { describe, expect, it } from "vitest";
import { ownNetworkId } from "../../lib/node/network-namespace.ts";
import { type GoValue, parse } from "../gotmpl/index.ts";
import { createFunctions, preloadFunctions } from "./index.ts";
import { recordTypes } from "./record-types.ts";

const nowMs = Date.UTC(2026, 1, 3, 16, 5, 6, 70);

/** Renders a template with data keyed by dependency ID. Any other data counts as missing. */
async function render(text: string, data: Readonly<Record<string, unknown>> = {}, denylist: readonly string[] = []) {
	await preloadFunctions(text);
	const scratch = new Map<string, GoValue>();
	const missing: string[] = [];
	const warnings: string[] = [];

	const functions = createFunctions(
		{
			data: ({ id }) => {
				if (!Object.hasOwn(data, id)) missing.push(id);
				return data[id];
			},
			environment: { HOME: "/root", EMPTY: "" },
			nowMs: () => nowMs,
			scratch: () => scratch,
			execute: (name, dot) => template.execute({ functions, template: name, data: dot }),
			template: { text, destination: "out.conf" },
			sandboxPath: undefined,
			sandboxesEffects: true,
			compat: false,
			warnOnce: (warning) => warnings.push(warning),
			dataInUse: ({ id }) => data[id],
			isTemplateLiteral: (written) => text.includes(`"${written}"`),
		},
		denylist,
	);

	const template = parse({ name: "", text, functions });
	return { text: template.execute({ functions, missingKey: "zero", data: null }), missing, warnings };
}

describe("collections", () => {
	// consul-template prints the same.
	it.each([
		['{{ scratch.MapSet "m" "a" 1 }}{{ $m := scratch.Get "m" }}{{ scratch.MapSet "m" "b" 2 }}{{ $m }}', "map[a:1 b:2]"],
		['{{ $m := sprig_dict }}{{ scratch.Set "m" $m }}{{ scratch.MapSet "m" "a" 1 }}{{ $m }}', "map[a:1]"],
		[
			'{{ scratch.MapSet "m" "a" 1 }}{{ $all := scratch.MapValues "m" }}{{ scratch.MapSet "m" "b" 2 }}{{ $all }}',
			"[1]",
		],
		[
			'{{ scratch.MapSet "m" "a" 1 }}{{ range $k, $_ := scratch.Get "m" }}{{ scratch.MapSet "m" "b" 2 }}{{ $k }}{{ end }}',
			"a",
		],
		[
			"{{ $l := sprig_list 2 1 }}{{ sprig_reverse $l }}{{ sprig_sortAlpha $l }}{{ sprig_append $l $l }}{{ $l }}",
			"[1 2][1 2][2 1 [2 1]][2 1]",
		],
		[
			'{{ $l := split "," "b,a" }}{{ sprig_reverse $l }}{{ sprig_concat $l (sprig_list $l) }}{{ $l }}',
			"[a b][b a [b a]][b a]",
		],
		[
			'{{ sprig_list 1 "1" 1 1.0 (sprig_list 1) (sprig_list "1") (sprig_list 1) | sprig_uniq | toJSON }}',
			'[1,"1",1,[1],["1"]]',
		],
		[String.raw`{{ parseJSON "[0,-0,{\"a\":1,\"b\":2},{\"b\":2,\"a\":1}]" | sprig_uniq }}`, "[0 map[a:1 b:2]]"],
	])("%s", async (template, expected) => {
		expect((await render(template)).text).toBe(expected);
	});
});

describe("functions", () => {
	it.each([
		// text
		['{{ toTitle "it\'s 2nd o-ring" }}', "It's 2Nd O-Ring"],
		['{{ toUpper "straße" }}', "STRAßE"],
		['{{ trim "xy" "xyaxbyx" }} {{ "--a--" | trim "-" }}', "axb a"],
		['{{ split "," " a, b " | toJSON }} {{ split "" "añ" | toJSON }}', '["a"," b"] ["a","ñ"]'],
		['{{ splitToMap ";" ":" "a:1;bad;c:d:e" | toJSON }}', '{"a":"1","c":"d:e"}'],
		['{{ indent 2 "a\\n\\nb" }}', "  a\n\n  b"],
		['{{ replaceAll "" "-" "ab" }}', "-a-b-"],
		['{{ toLower "İI" }}', "ii"],
		// TOML
		[
			'{{ parseJSON "{\\"a\\":{\\"b\\":{\\"c\\":1},\\"d\\":2},\\"l\\":[{\\"x\\":[{}]}],\\"t\\":\\"\\\\u2028\\\\u007f\\"}" | toTOML }}',
			't = "\u2028\\u007f"\n\n[a]\n  d = 2.0\n  [a.b]\n    c = 1.0\n\n[[l]]\n\n  [[l.x]]',
		],
		// YAML
		[
			'{{ $v := parseYAML "{x: a, 1: b, null: c, 1.5: d, true: e, 18446744073709551615: f}" }}{{ $v }} {{ toYAML $v }}',
			"map[<nil>:c x:a 18446744073709551615:f 1:b 1.5:d true:e] true: e\n1: b\n1.5: d\n18446744073709551615: f\nnull: c\nx: a",
		],
		// JSON
		['{{ sprig_list 0.0000001 1e21 | toJSON }} {{ parseJSON "\\"\\\\ud83d\\"" | toJSON }}', '[1e-7,1e+21] "�"'],
		// encodings
		['{{ base64Encode "a?>é" }} {{ base64URLEncode "a?>é" }}', "YT8+w6k= YT8-w6k="],
		['{{ base64Decode "YT8+w6k=" }}', "a?>é"],
		// regular expressions
		// biome-ignore lint/suspicious/noTemplateCurlyInString: Go's syntax of replacements
		['{{ regexReplaceAll "(\\\\w+) (?P<b>\\\\w+)" "${b} $1x$$" "john smith" }}', "smith $"],
		['{{ sprig_regexSplit "z+" "pizzaz" -1 | toJSON }}', '["pi","a",""]'],
		['{{ sprig_regexFindAll "a*" "baac" -1 | toJSON }}', '["","aa",""]'],
		// numbers
		[
			'{{ parseInt "-7" }} {{ parseUint "18446744073709551615" }} {{ parseFloat "1e3" }}',
			"-7 18446744073709551615 1000",
		],
		["{{ divide 3 -7 }} {{ modulo 3 -10 }} {{ multiply 9223372036854775807 2 }}", "-2 -1 -2"],
		["{{ minimum 3 1.5 }} {{ maximum 3 1 }}", "1.5 3"],
		['{{ range loop "2" 5 }}{{ . }}{{ end }}', "234"],
		// documents
		['{{ (parseYAML "a: 010\\nb: yes\\nc: 1.0\\nd: 2020-01-02").a }}', "8"],
		['{{ with parseYAML "b: yes\\nd: 2020-01-02" }}{{ .b }} {{ .d }}{{ end }}', "true 2020-01-02"],
		[
			'{{ parseJSON "{\\"b\\":[1,{\\"c\\":null}],\\"a\\":\\"x\\\\ny\\"}" | toYAML }}',
			"a: |-\n  x\n  y\nb:\n- 1\n- c: null",
		],
		['{{ parseJSON "{\\"a\\":{\\"b\\":1.5},\\"z\\":true}" | toTOML }}', "z = true\n\n[a]\n  b = 1.5"],
		['{{ parseYAML "on: 1" | toTOML }}', "true = 1"],
		['{{ toUnescapedJSONPretty (parseJSON "{\\"a\\":\\"<\\"}") }}', '{\n  "a": "<"\n}'],
		['{{ "\\u2028<" | toJSON }}', '"\\u2028\\u003c"'],
		// time, environment, scratch
		['{{ timestamp }} {{ timestamp "unix" }}', "2026-02-03T16:05:06Z 1770134706"],
		['{{ timestamp "Mon Jan _2 3:04PM 06 .000" }}', "Tue Feb  3 4:05PM 26 .070"],
		['{{ env "HOME" }} [{{ env "NOPE" }}] [{{ envOrDefault "EMPTY" "d" }}]', "/root [] []"],
		['{{ scratch.MapSet "m" "b" 2 }}{{ scratch.MapSetX "m" "b" 3 }}{{ scratch.Get "m" }}', "map[b:2]"],
		['{{ define "x" }}<{{ . }}>{{ end }}{{ executeTemplate "x" "y" | toUpper }}', "<Y>"],
		// sprig
		['{{ sprig_semverCompare "^1.2 || >=3" "2.0.0" }} {{ sprig_semverCompare "1.x, !=1.5.0" "1.4.9" }}', "false true"],
		['{{ (sprig_semver "v1.2").Patch }} {{ sprig_semver "1.2.3-rc1+b" }}', "0 1.2.3-rc1+b"],
		['{{ sprig_camelcase "http_server" }} {{ sprig_snakecase "HTTPServer" }}', "HttpServer http_server"],
		['{{ sprig_abbrev 5 "hello world" }} {{ sprig_abbrevboth 5 10 "1234 5678 9123" }}', "he... ...5678..."],
		['{{ sprig_wrap 5 "Hello World" }}', "Hello\nWorld"],
		['{{ sprig_b32enc "abc" }} {{ sprig_b32dec "MFRGG===" }} {{ sprig_adler32sum "hello" }}', "MFRGG=== abc 103547413"],
		[
			'{{ sprig_urlParse "http://u:p@h:80/p?q=1#f" | toJSON }}',
			'{"fragment":"f","host":"h:80","hostname":"h","opaque":"","path":"/p","query":"q=1","scheme":"http","userinfo":"u:p"}',
		],
		['{{ sprig_unixEpoch (sprig_toDate "2006-01-02" "2017-12-31") }}', "1514678400"],
		['{{ sprig_duration "95" }} {{ sprig_duration 95 }} {{ sprig_durationRound "2h10m5s" }}', "1m35s 0s 2h"],
		["{{ sprig_round 123.555555 3 }} {{ sprig_addf 0.1 0.2 }} {{ sprig_divf 1 4 }}", "123.556 0.3 0.25"],
		[
			'{{ sprig_base "a/b.tar.gz" }} {{ sprig_ext "b.tar.gz" }} {{ sprig_dir "/a/b" }} {{ sprig_clean "a//b/../c" }}',
			"b.tar.gz .gz /a a/c",
		],
		['{{ sprig_decryptAES "secret" (sprig_encryptAES "secret" "text") }}', "text"],
		['{{ sprig_merge (sprig_dict "a" 1) (sprig_dict "a" 2 "b" 3) | toJSON }}', '{"a":1,"b":3}'],
		["{{ sprig_chunk 2 (sprig_list 1 2 3) | toJSON }} {{ sprig_seq 0 2 6 }}", "[[1,2],[3]] 0 2 4 6"],
	])("%s", async (text, wanted) => {
		expect((await render(text)).text).toBe(wanted);
	});

	it.each([
		['{{ parseInt "0x10" }}', 'strconv.ParseInt: parsing "0x10": invalid syntax'],
		['{{ base64Decode "aGVsbG8" }}', "illegal base64 data at input byte 4"],
		['{{ regexMatch "(" "a" }}', "error parsing regexp"],
		['{{ regexMatch "a(?=b)" "a" }}', "error parsing regexp"],
		['{{ mustEnv "EMPTY" }}', "required environment variable EMPTY is empty"],
		["{{ divide 0 1 }}", "integer divide by zero"],
		['{{ add "1" 2 }}', 'add: unknown type for "1" (string)'],
		['{{ parseJSON "{nope" }}', "JSON"],
		['{{ sprig_fail "stop here" }}', "stop here"],
		['{{ indent -1 "a" }}', "positive"],
	])("%s is an error", async (text, message) => {
		await expect(render(text)).rejects.toThrow(message);
	});

	it("on the deny list fail, but only when they are called", async () => {
		await expect(render('{{ env "X" }}', {}, ["env"])).rejects.toThrow("function is disabled");
		expect((await render('{{ if false }}{{ sprig_upper "x" }}{{ end }}ok', {}, ["sprig_*"])).text).toBe("ok");
	});
});

describe("API functions", () => {
	const instance = (id: string, more: Readonly<Record<string, unknown>> = {}) => ({
		Node: "n",
		NodeID: "",
		NodeAddress: "10.0.0.1",
		NodeTaggedAddresses: {},
		NodeMeta: {},
		ServiceMeta: {},
		Address: "10.0.0.1",
		ServiceTaggedAddresses: {},
		ID: id,
		Name: "api",
		Tags: [],
		Checks: [],
		Status: "passing",
		Port: 80,
		Weights: { Passing: 1, Warning: 2 },
		...more,
	});
	const data = {
		"health.service(api|passing)": [
			instance("a", { Tags: ["x", "y"], ServiceMeta: { v: "1" } }),
			instance("b", { Port: 81, Tags: ["x"] }),
		],
		"kv.list(p)": [
			{ Key: "", Path: "p", Value: "self" },
			{ Key: "a", Path: "p/a", Value: "1" },
			{ Key: "d/", Path: "p/d/", Value: "" },
			{ Key: "d/e", Path: "p/d/e", Value: "2" },
		],
		"kv.get(k)": "",
		"kv.get(none)": null,
	};

	it.each([
		['{{ range service "api" }}{{ .ID }}:{{ .Port }} {{ .Weights }} {{ end }}', "a:80 {1 2} b:81 {1 2} "],
		['{{ range $t, $l := service "api" | byTag }}{{ $t }}={{ range $l }}{{ .ID }}{{ end }} {{ end }}', "x=ab y=a "],
		['{{ range $p, $l := service "api" | byPort }}{{ $p }}={{ len $l }} {{ end }}', "80=1 81=1 "],
		['{{ range $k, $l := service "api" | byMeta "v|int" }}{{ $k }} {{ end }}', "00000 00001 "],
		['{{ range service "api" }}{{ if .Tags.Contains "y" }}{{ .ID }}{{ end }}{{ end }}', "a"],
		['{{ range ls "p" }}{{ .Key }};{{ end }} {{ range tree "p" }}{{ .Key }};{{ end }}', "a; a;d/e;"],
		['{{ tree "p" | explode | toJSON }}', '{"a":"1","d":{"e":"2"}}'],
		['{{ range $k, $m := tree "p" | byKey }}{{ $k }}:{{ range $m }}{{ .Path }}{{ end }}{{ end }}', "d:p/d/e"],
		[
			'{{ keyOrDefault "k" "d" }} {{ keyExists "k" }} {{ keyExists "none" }} {{ keyOrDefault "none" "d" }}',
			"d true false d",
		],
	])("%s", async (text, wanted) => {
		expect(await render(text, data)).toEqual({ text: wanted, missing: [], warnings: [] });
	});

	it("find services by the names in a list, whatever characters these have", async () => {
		const lists = {
			"catalog.services": [{ Name: "api" }, { Name: "my shop" }, { Name: "shop.api" }],
			"health.service(api|passing)": [{ ID: "api" }],
			'health.service("my shop"|passing)': [{ ID: "blank" }],
			'health.service("shop.api"|passing)': [{ ID: "dotted" }],
			'health.service("shop.api"|any)': [{ ID: "any" }],
			"health.service(shop.api|passing)": [{ ID: "tagged" }],
		};
		const each = async (expression: string) => (await render(`{{ range services }}${expression}{{ end }}`, lists)).text;

		expect(await each("{{ range service .Name }}{{ .ID }} {{ end }}")).toBe("api blank dotted ");
		expect(await each("{{ range instances .Name }}{{ .ID }} {{ end }}")).toBe("api blank dotted ");
		const any = '{{ if eq .Name "shop.api" }}{{ range service (printf "%s|any" .Name) }}{{ .ID }}{{ end }}{{ end }}';
		expect(await each(any)).toBe("any");

		// A string literal in the template is parsed as a tag and a name.
		expect((await render('{{ range service "shop.api" }}{{ .ID }}{{ end }}', lists)).text).toBe("tagged");
	});

	it("write only what the target can read, and report what is left out", async () => {
		const instance = (ID: string, Address: string, Port: number) => ({ ID, Name: "api", Node: "n", Address, Port });
		const lists = {
			"health.service(api|passing)": [
				instance("a", "10.0.0.1", 80),
				instance("b", "fd00::1", 80),
				instance("c", "10.0.0.1 ", 80),
				instance("d", "10.0.0.1", 65_536),
				instance("e", "db.example", 80),
			],
			"dns.lookup(db.example)": "",
		};
		const servers = (target: string) =>
			render(`{{ range instances "api" | entriesFor "${target}" }}{{ .SafeName }}={{ .HostPort }} {{ end }}`, lists);

		expect((await servers("haproxy")).text).toBe("a=10.0.0.1:80 b=[fd00::1]:80 e=db.example:80 ");
		expect((await servers("nftables")).text).toBe("a=10.0.0.1:80 ");
		const nginx = await servers("nginx");
		expect(nginx.text).toBe("a=10.0.0.1:80 b=[fd00::1]:80 ");
		expect(nginx.warnings).toEqual([
			'nginx: instance "c" of service "api" on node "n" is left out: address "10.0.0.1 " is neither an IP address nor a host name',
			'nginx: instance "d" of service "api" on node "n" is left out: port 65536 is not between 1 and 65535',
			'nginx: instance "e" of service "api" on node "n" is left out: address "db.example" does not resolve',
		]);
	});

	it.each([
		["open", "plain public "],
		["protects", "plain "],
		["unknown", "plain "],
	])("leave out protected instances of proxies if the default set is %s", async (byDefault, served) => {
		const instance = (ID: string, ServiceMeta: object) => ({ ID, Address: "10.0.0.1", Port: 80, ServiceMeta });
		const data = {
			"routes.default-protection": byDefault,
			"health.service(api|passing)": [
				instance("plain", {}),
				instance("public", { route: "shop.example.com" }),
				instance("admin", { route: "admin.example.com", route_auth: "team" }),
			],
		};
		const ids = (target: string) =>
			render(`{{ range instances "api" | entriesFor "${target}" }}{{ .ID }} {{ end }}`, data);

		for (const target of ["haproxy", "nginx", "iptables", "nftables", "f5"]) {
			const { text, warnings } = await ids(target);
			expect(text).toBe(served);
			expect(warnings.at(-1)).toMatch(/"admin" .* is left out: its route requires protection \(ROUTE_AUTH\)/);
		}
		expect((await ids("prometheus")).text).toBe("plain public admin ");
	});

	describe("nginxServers", () => {
		const instance = (Port: number, more = {}) => ({ ID: `i${Port}`, Address: "10.0.0.1", Port, ...more });
		const weighted = (Port: number, Status: string, Passing: number, Warning: number) =>
			instance(Port, { Status, Weights: { Passing, Warning } });

		it("prints each usable instance with the weight of its state, and marks containers", async () => {
			const { text, warnings } = await render('upstream api { {{ nginxServers "api" }} }', {
				"health.service(api|passing,warning)": [
					weighted(1, "passing", 1, 5),
					weighted(2, "passing", 9, 1),
					weighted(3, "warning", 9, 2),
					weighted(4, "warning", 9, 0),
					weighted(5, "passing", 0, 1),
					instance(0),
					instance(6, { ServiceMeta: { route: "admin.example.com", route_auth: "team" } }),
					instance(7, { Address: "fd00::1", ServiceMeta: { disco_container: "m1:api" } }),
				],
			});

			expect(text.split("\n")).toEqual([
				"upstream api { ",
				"\t\tserver 10.0.0.1:1 max_fails=0;",
				"\t\tserver 10.0.0.1:2 max_fails=0 weight=9;",
				"\t\tserver 10.0.0.1:3 max_fails=0 weight=2;",
				"\t\tserver 10.0.0.1:4 max_fails=0 down;",
				"\t\tserver 10.0.0.1:5 max_fails=0 down;",
				"\t\tserver [fd00::1]:7 max_fails=0; # disco: container",
				" }",
			]);
			expect(warnings).toEqual([expect.stringContaining("port 0"), expect.stringContaining("requires protection")]);
		});

		it.each([
			["in the lease's network", true, ownNetworkId(), "244.1.2.3:7 max_fails=0; # disco: lease of api-1"],
			["in a container", false, ownNetworkId(), "10.0.0.1:7 max_fails=0; # disco: container"],
			["on another machine", true, "other", "10.0.0.1:7 max_fails=0; # disco: container"],
		])("prints the address that works for a proxy %s", async (_, isLocal, network, line) => {
			const ServiceTaggedAddresses = { [`disco_lease_${network}`]: { Address: "244.1.2.3", Port: 7 } };
			const leased = instance(7, { ServiceMeta: { disco_container: "m1:api-1" }, ServiceTaggedAddresses });
			const data = { "health.service(api|any)": [leased], "proxy.local(nginx out.conf)": isLocal };

			expect((await render('{{ nginxServers "api|any" }}', data)).text).toBe(`\n\t\tserver ${line}\n`);
			const forOthers = '{{ range service "api|any" | entriesFor "prometheus" }}{{ .HostPort }}{{ end }}';
			expect((await render(forOthers, data)).text).toBe("10.0.0.1:7");
		});

		it("prints a placeholder without an instance, and serves no unhealthy one with any filter", async () => {
			const unhealthy = [instance(1, { Status: "critical" }), instance(2, { Status: "maintenance" })];
			const { text } = await render('{{ nginxServers "api|any" }}', { "health.service(api|any)": unhealthy });
			expect(text).toBe("\n\t\tserver 127.0.0.1:1 down;\n");
		});

		it.each([
			["api", ["health.service(api|passing,warning)"]],
			["v2.api@dc2", ["health.service(v2.api@dc2|passing,warning)"]],
			["api|passing", ["health.service(api|passing)"]],
			["", []],
		])("reads %j", async (argument, expected) => {
			expect((await render(`{{ nginxServers "${argument}" }}`)).missing).toEqual(expected);
		});

		it.each(["v2.api", "a|b", "a@b", "a~b", "bad name"])("takes the listed name %j literally", async (Name) => {
			const data = { "catalog.services": [{ Name }] };
			const { missing } = await render("{{ range services }}{{ nginxServers .Name }}{{ end }}", data);
			expect(missing).toEqual([`health.service(${JSON.stringify(Name)}|passing,warning)`]);
		});
	});

	it("treat missing maps like Go's nil maps", async () => {
		const lists = { "health.service(api|passing)": [{ ID: "a", Checks: [{ Status: "passing", CheckID: "c" }] }] };
		const each = async (text: string) => (await render(`{{ range service "api" }}${text}{{ end }}`, lists)).text;
		expect(
			await each('{{ toJSON .ServiceMeta }} {{ len .ServiceMeta }} {{ index .ServiceMeta "a" }}{{ .ServiceMeta.a }}'),
		).toBe("null 0 ");
		expect(await each("{{ range .ServiceMeta }}x{{ else }}none{{ end }}{{ if .ServiceMeta }}x{{ end }}")).toBe("none");
		expect(await each("{{ .Checks.AggregatedStatus }}{{ range .Checks }} {{ .Definition.Interval }}{{ end }}")).toBe(
			"passing 0s",
		);
		expect(await each('{{ range .ServiceMeta | entriesFor "prometheus" }}x{{ end }}')).toBe("");
	});

	it("give the entries of a map in the order of their keys, however the map was built", async () => {
		const { text } = await render(
			'{{ range sprig_dict "db.host" "dot" "db-host" "dash" | entriesFor "prometheus" }}{{ .SafeName }}={{ .Value }} {{ end }}',
			{},
		);
		expect(text).toBe("db_host=dash db_host_f8ab1374=dot ");
	});

	it("read endpoints", async () => {
		const endpoint = (target: string, text: string) =>
			render(
				`{{ with endpointFor "${target}" "${text}" }}{{ .Address }} {{ .Port }} {{ .HostPort }}{{ else }}none{{ end }}`,
			);
		expect((await endpoint("haproxy", "[fd00::1]:80")).text).toBe("fd00::1 80 [fd00::1]:80");
		expect((await endpoint("iptables", "10.0.0.1:80 -j ACCEPT")).text).toBe("none");
		expect((await endpoint("iptables", "host:80")).text).toBe("none");
	});

	it("return neutral values and record missing data", async () => {
		const text = '[{{ key "a" }}{{ service "s" | len }}{{ keyOrDefault "b" "d" }}{{ (node).Node.Node }}{{ key "" }}]';
		const { text: rendered, missing } = await render(text);
		expect(rendered).toBe("[0d<no value>]");
		expect(missing).toEqual(["kv.block(a)", "health.service(s|passing)", "kv.get(b)", "catalog.node"]);
	});

	it("name records like consul-template", () => {
		expect(Object.entries(recordTypes).every(([name, type]) => type.text === name)).toBe(true);
	});

	it("leave out services whose names agents refuse", async () => {
		const text = '{{ range instances "api\\u00a0" }}x{{ end }}{{ range service "a\\u200db" }}x{{ end }}ok';
		const { text: rendered, missing, warnings } = await render(text);
		expect({ rendered, missing }).toEqual({ rendered: "ok", missing: [] });
		expect(warnings).toEqual([
			expect.stringMatching(/^service "api\\u00a0" is left out: its name has invisible characters/),
			expect.stringMatching(/^service "a\\u200db" is left out/),
		]);
	});
});

it("a list of numbers has a limited length", async () => {
	await expect(render("{{ sprig_until 20000000 | len }}")).rejects.toThrow("too long");
});
