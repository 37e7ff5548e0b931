import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { computeAccess } from "../../balancer/inside/callers.ts";
import { withScope } from "../../balancer/inside/claims.ts";
import { LinkFiles } from "../../balancer/link/files.ts";
import { parseUsers } from "../../balancer/options/auth-users.ts";
import { builtIns, builtInTemplate } from "../../balancer/proxy/built-in.ts";
import { RouteFiles } from "../../balancer/proxy/files.ts";
import { mapEntries, numberedBackends } from "../../balancer/proxy/map-entries.ts";
import { buildSnapshot, httpsHosts } from "../../balancer/proxy/snapshot.ts";
import { TemplateData } from "../../balancer/proxy/template-data.ts";
import { templateFunctions } from "../../balancer/proxy/template-functions.ts";
import { parseClaims } from "../../balancer/routes/labels.ts";
import { privateNetworks } from "../../balancer/routes/private-names.ts";
import { withSchemes } from "../../balancer/routes/schemes.ts";
import { withHiddenPaths } from "../../balancer/routes/second-hosts.ts";
import { buildTable } from "../../balancer/routes/table.ts";
import type { RouteTable } from "../../balancer/routes/types.ts";
import { createOptionSetApplier } from "../../balancer/routes/with-sets.ts";
import { routeSettings, routesConfig } from "../../balancer/settings/settings.ts";
import { listNginxProxyFiles } from "../../balancer/sources/nginx-proxy-files.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { parseFlags } from "../../lib/options/flags.ts";
import { loadConfigText, type TemplateConfig } from "../../template/config/index.ts";
import { createPacer } from "../../template/runner/index.ts";
import { loadTemplate } from "../../template/units/load-template.ts";
import { writeCertificate } from "./support.ts";

const staff = `ada:$6$salt$${"a".repeat(86)}`;
const htpasswd = `bob:$apr1$salt$${"b".repeat(22)}\neve:{SHA}${"e".repeat(27)}=`;
const strictSet = "allow=lan\nauth=staff\nforward_auth=gate/first";
const applySets = createOptionSetApplier(new Map([["strict", strictSet]]), new Set(["cors"]));
const cors = {
	haproxy: "\thttp-response set-header access-control-allow-origin https://{{ .Host }}",
	nginx: "\t\t\tadd_header access-control-allow-origin https://{{ .Host }};",
};

/** The catalog for `-by-name`, which has the service `web`. */
const catalog: Readonly<Record<string, unknown>> = {
	"catalog.services": [{ Name: "web" }],
	"health.service": [],
	"haproxy.servers": "\tserver web 10.0.0.2:5000 weight 1",
};

function instance(Name: string, Meta: Record<string, string> = {}) {
	const place = { Node: "n1", ID: Name, Name, Address: "10.0.0.1", Port: 5000, CreateIndex: 1, ModifyIndex: 1 };
	return { ...place, Status: "passing", Failing: "", Weights: { Passing: 1, Warning: 1 }, Tags: [], Meta } as const;
}

/** Writes a balancer's files to a directory. Each line is a label of the service `shop`, or a balancer flag. */
export async function renderGolden(lines: readonly string[], kind: "haproxy" | "nginx", dir: string) {
	const { values } = parseFlags(
		lines.filter((line) => line.startsWith("-")),
		routeSettings,
	);
	const labels = lines.filter((line) => line.startsWith("ROUTE")).map((line) => line.split(/=(.*)/, 2));
	const config = routesConfig({ ...values, kind, "data-dir": dir, config: join(dir, builtIns[kind].file) });
	const partials = lines.some((line) => line.includes("_USE=")) ? ["cors.tpl"] : [];
	const users = new Map([["staff", parseUsers(staff)]]);

	if (lines.includes("ROUTE_AUTH=htpasswd")) users.set("htpasswd", parseUsers(htpasswd));
	const files = new RouteFiles(config);
	files.prepare();

	const shop = instance("shop", { ...Object.fromEntries(labels), disco_project: "shop" });
	const link = config.linkPort > 0 && kind === "haproxy" ? await linkIn(dir, files.paths.run) : undefined;
	const far = { way: "linked", name: "m2.link", address: "203.0.113.12", port: 8303, tls: link?.tls ?? "" } as const;
	const instances = link
		? [
				{ ...shop, Link: { way: "local" } as const },
				{ ...shop, Node: "n2", Link: far },
			]
		: [shop];
	// Only the table knows the list `unread`, which shows that the template denies access by itself if it has no users.
	const knownUsers = new Map([...users, ["unread", parseUsers(staff)]]);
	const table = buildTable({
		claims: withSchemes(
			instances
				.flatMap((each) => parseClaims(each, false))
				.map(applySets)
				.map((claim) => withHiddenPaths(claim, applySets))
				.map(withScope),
		),
		records: { users: knownUsers, reserved: new Map(), owners: new Map() },
		settings: { ...config, partials: new Set(["cors"]) },
		previous: new Map(),
		numbers: new Map(),
		backendCount: 0,
		nowMs: 0,
	});
	const { cert, key } = writeCertificate(dir, ["shop.example.com"]);
	const certificate = { source: "file", pem: cert + key, notAfterMs: 0 } as const;
	const certificates = new Map([...httpsHosts(table)].map((host) => [host, certificate]));
	const snapshot = buildSnapshot(
		{
			table: { ...table, backendCount: table.routes.size + table.authServices.size },
			users,
			link,
			inside: insideOf(table),
			instancesOf: (name) => [instance(name)],
			certificates: { certificates, problems: new Map(), thumbprint: undefined },
		},
		undefined,
	);

	for (const [name, text] of Object.entries(builtIns[kind].others)) writeFileSync(join(files.paths.run, name), text);
	await files.writeCertificates(certificates);
	const data = new TemplateData(config, files).build(snapshot, {
		partials: { files: partials, checksum: "" },
		privateNetworks: privateNetworks({}),
		outputIsSocket: true,
		nginxProxyFiles: listNginxProxyFiles(undefined),
	});
	const backends = numberedBackends(data.backends.map(({ Backend }) => Backend));

	await files.writeMap(mapEntries(snapshot, { backends, entries: new Map() }, config));
	const text = await execute(`${builtInTemplate(config)}{{ define "cors.tpl" }}${cors[kind]}{{ end }}`, data);
	writeFileSync(config.file, text);

	const claims = [...table.refused, ...[...table.routes.values()].flatMap((route) => route.claims)];
	return {
		file: config.file,
		text: text.replaceAll(dir, "DATA").replaceAll(/# [0-9a-f]{16}$/gm, "# CHECKSUM"),
		map: readFileSync(files.paths.map, "utf8"),
		problems: claims.flatMap(({ problem }) => problem ?? []),
	};
}

async function linkIn(dir: string, runDir: string) {
	const files = new LinkFiles(dir, runDir);
	await files.write(await files.read(silentLogger));
	return { tls: files.tls, bind: "203.0.113.11:8303", known: ["m1.link", "m2.link"], members: ["m2.link"] };
}

function insideOf({ routes }: RouteTable) {
	const scoped = [...routes.values()].filter(({ address }) => address.scope !== undefined);
	const access = computeAccess(scoped, [
		{ name: "web", project: "shop", services: ["web"], addresses: ["172.18.0.2"] },
	]);
	const ports = scoped.flatMap(({ address }) => address.port || []);
	return scoped.length === 0
		? undefined
		: { access, ports, gateway: "172.17.0.1", problems: new Map(), isPending: false };
}

async function execute(contents: string, data: unknown): Promise<string> {
	const [settings] = loadConfigText('template { contents = "x" destination = "x" }', "golden").templates;
	const template = await loadTemplate(
		{ ...(settings as TemplateConfig), contents },
		{
			environment: {},
			nowMs: () => 0,
			log: silentLogger,
			compat: false,
			routes: () => templateFunctions(() => data),
			haproxyServers: () => ({
				kind: "haproxy.servers",
				id: "haproxy.servers",
				fetch: () => Promise.reject(new Error("no agent")),
			}),
		},
	);
	const { result } = await template.execute(
		({ id }) => ({ value: catalog[id.replace(/\(.*/, "")] }),
		createPacer(nodeClock),
	);

	if ("text" in result) return result.text;
	throw new Error("the template has failed", { cause: result });
}
