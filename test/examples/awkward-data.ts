import type { DevAgent } from "../support/dev-agents.ts";

/** A registration with unusual values. */
export interface Awkward {
	readonly ID: string;
	readonly Name: string;
	readonly Port?: number;
	readonly Address?: string;
	readonly Tags?: readonly string[];
	readonly Meta?: Readonly<Record<string, string>>;
	readonly Weight?: number;
	readonly Node?: string;
	readonly Ports?: readonly { readonly Name: string; readonly Port: number; readonly Default?: boolean }[];
	readonly SocketPath?: string;
}

const long = "long".repeat(60);

/**
 * Unusual registrations. Every template in examples/ must handle all of them together and still serve the service
 * `good`.
 */
const awkward: readonly Awkward[] = [
	// Ports.
	...[-1, 0, 65_536, 99_999, 2 ** 40].map((Port) => ({ ID: `port-${Port}`, Name: "ports", Port, Address: "10.1.0.1" })),
	// Addresses.
	...[
		"10.0.0.7 172.17.0.1 ",
		"10.0.0.8\n",
		"\t10.0.0.8",
		"db.internal.example",
		"fd00::1",
		"[fd00::2]",
		"fe80::1%eth0",
		"::ffff:10.0.0.1",
		"999.1.1.1",
		"10.0.0",
		"例え.jp",
		'"10.0.0.1"',
		"10.0.0.1#",
		"10.0.0.1:80",
		"$HOME",
		"-m",
		"unix:/tmp/x",
		"10.0.0.9:80\n\tserver second 10.6.6.6",
		"10.0.0.9:80;\n\t}\n\tupstream another {\n\t\tserver 10.6.6.6",
		"10.0.0.1\\",
		...["ipv4@10.0.0.1", "abns@x", "fd@3", "*", "010.0.0.1", "127.1", "10.0.0.1/24", "10.0.0.1,10.0.0.2", "http://x"],
		...["host:80", "[::1]:80", "-host", "a..b", `${"a".repeat(64)}.x`, "２.0.0.1", "10.0.0.1\u200b", "\ufeff10.0.0.1"],
	].map((Address, at) => ({ ID: `address-${at}`, Name: "addresses", Port: 81, Address })),
	{ ID: "no-address", Name: "addresses", Port: 81 },
	// Names.
	...[
		...["API", "api", "Api", "my service", "my_service", "my/service", "shop.api", "shop", "服务", "商店", "münchen"],
		...[
			"a..b",
			".hidden",
			"dot.",
			"-m",
			"#x",
			'q"uote',
			"it's",
			"a;b",
			"a{b}",
			"$x",
			"*",
			"~x",
			"back\\slash",
			long,
			`${long}2`,
		],
		// Words that a target or a template uses itself, and similar strings.
		...["unknown_host", "http", "default_server", "default", "localhost", "global", "if", "or", "%[src]", "null", "~"],
		...[
			"1",
			"1.2.3.4",
			"unix:/x",
			"_",
			"services",
			"refused",
			"constructor",
			"__proto__",
			"toString",
			"Consul",
			"HAProxy",
		],
		...[
			"é",
			"e\u0301",
			"ß",
			"ss",
			"İ",
			"i",
			"ＡＢＣ",
			"K",
			"k",
			"api ",
			" api",
			"api_",
			"😀",
			"api\u200b",
			"api\u00a0",
			"👨‍👩‍👧",
		],
	].map((Name, at) => ({ ID: `name-${at}`, Name, Port: 82, Address: "10.2.0.1" })),
	// Identifiers.
	...["odd 2", "odd/2", "odd_2", "实例一", "实例二", "-m", "#", "A", "a", 'x"y', long, `${long}2`].map((ID) => ({
		...{ ID, Name: "ids", Port: 83, Address: "10.3.0.1" },
	})),
	{ ID: "same", Name: "twice", Port: 84, Address: "10.4.0.1", Node: "n1" },
	{ ID: "same", Name: "twice", Port: 84, Address: "10.4.0.2", Node: "n2" },
	...["n 1", "n/1", "n_1", "N_1", "节点一", "节点二"].map((Node) => ({
		...{ ID: "same", Name: "nodes", Port: 84, Address: "10.4.0.3", Node },
	})),
	// Other kinds of addresses.
	{ ID: "socket", Name: "listens", SocketPath: "/run/x.sock" },
	{
		...{ ID: "ports", Name: "listens", Address: "10.4.0.4" },
		Ports: [
			{ Name: "http", Port: 8080, Default: true },
			{ Name: "admin", Port: 9090 },
		],
	},
	// Tags, metadata and weights. The blue/green example balances `web`.
	{
		...{
			ID: "tags",
			Name: "tags",
			Port: 85,
			Address: "10.5.0.1",
			Tags: ["metrics", 'q"uote', "a,b", "new\nline", "\\"],
		},
		Meta: { "a.b": "1", "a-b": "2", a_b: 'q"\n', "1st": "\\" },
	},
	{ ID: "w 1", Name: "web", Port: 86, Address: "fd00::5", Tags: ["blue"], Weight: 60_000 },
	{ ID: "w/1", Name: "web", Port: 70_000, Address: "10.5.0.2", Tags: ["green"] },
	{ ID: "good-web", Name: "web", Port: 87, Address: "10.9.9.9", Tags: ["green"] },
	{ ID: "good", Name: "good", Port: 80, Address: "10.9.9.9", Tags: ["metrics"] },
];

/**
 * Strings that could end a quoted string, begin a line, block or section, or refer to a variable in one of the formats.
 */
export const texts: Readonly<Record<string, string>> = {
	dollar: `cost $5 $HOME ${"$"}{HOME} $(id) \`id\``,
	quotes: 'say "hi"',
	apostrophe: "it's",
	backslash: "C:\\new\\",
	comment: "a # b ; c",
	line: "one\n[admin]\nroot = yes\nADMIN='1'",
	return: "one\r[admin]\rroot = yes",
	blanks: "  around  ",
	percent: "100 %s %(x)s",
	unicode: "größe 服务 \u2028 \u0085 😀",
	colon: "a: b",
	yes: "yes",
};

const keys: Readonly<Record<string, string>> = {
	...Object.fromEntries(Object.entries(texts).map(([name, text]) => [`app/texts/${name}`, text])),
	"app/texts": "a value with keys below it",
	"app/texts/odd] [name": "x",
	"app/texts/a=b": "x",
	"app/texts/Quotes": "differs in case",
	"app/same.name": "1",
	"app/same-name": "2",
	"app/backends": "a name of the template's own",
	"app/1st/x": "1",
	"vip/good": "192.0.2.10:80",
	"vip/addresses": "192.0.2.11:80",
	"vip/shop.api": "192.0.2.12:80",
	"vip/服务": "192.0.2.13:80",
	...{ "vip/v1": "192.0.2.14:99999", "vip/v2": "999.0.2.14:80", "vip/v3": "192.0.2.1:80 -j ACCEPT", "vip/v4": "" },
	...{ "vip/v5": "[2001:db8::1]:80", "vip/v6": "192.0.2.14:80\n-A DISCO", "vip/v7": "192.0.2.14", "vip/v8": "host:80" },
	"services/apachet/10.0.0.1:80": "not JSON",
	"services/apachet/nonsense": "{}",
	"services/apachet/10.9.9.9:80": "{}",
	...{
		"services/web/a b": "10.0.0.1:80",
		"services/web/a_b": "10.0.0.2:80",
		"services/web/bad": "10.0.0.1:80 backup\n\tx",
	},
	...{ "services/web/good": "10.9.9.9:80", "services/web/服务": "[fd00::1]:80" },
	"web/live": "green\n",
	"web/canary": "many",
};

/** Registers everything. An agent may reject values that it cannot store. */
export async function registerAwkward({ client, address }: DevAgent): Promise<void> {
	for (const { ID, Name, Weight, Node = "awkward", ...service } of awkward) {
		const Service = { ID, Service: Name, ...service, Weights: { Passing: Weight ?? 1, Warning: 1 } };
		const response = await fetch(`http://${address}/v1/catalog/register`, {
			method: "PUT",
			body: JSON.stringify({ Node, Address: "10.9.0.1", Service }),
		});
		if (Name === "good" && !response.ok) throw new Error(await response.text());
		await response.arrayBuffer();
	}
	for (const [key, value] of Object.entries(keys)) await client.kv.put(key, value);
	await client.kv.put("app/texts/binary", Uint8Array.from([0x61, 0xff, 0xfe, 0x0a]));
}
