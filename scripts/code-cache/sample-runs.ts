import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** A template that uses the most common template functions. */
const template = `{{ range services }}{{ range service .Name }}{{ .Node }} {{ .Address }}:{{ .Port }}
{{ end }}{{ end }}{{ key "a" }}{{ keyOrDefault "b" "c" }}{{ range ls "d" }}{{ .Key }}={{ .Value }}{{ end }}`;

/** The programs for which compiled functions are stored. */
export const programs: readonly string[] = ["disco", "disco-template", "disco-env", "disco-registrator"];

/**
 * Writes sample templates to `dir`, and returns command lines that exercise each program's most common functions, so
 * that V8 compiles them. `address` is a server that responds with `sampleResponse`.
 */
export function prepareSampleRuns(
	address: string,
	dir: string,
): Readonly<Record<string, readonly (readonly string[])[]>> {
	const source = join(dir, "a.ctmpl");
	writeFileSync(source, template);
	const secrets = join(dir, "secrets.ctmpl");
	writeFileSync(secrets, '{{ with secret "secret/a" }}{{ .Data.data.a | sprig_quote }}{{ end }}');
	const handlebars = join(dir, "a.hbs");
	writeFileSync(handlebars, '{{#each (service "a")}}{{#if Port}}{{Address}}:{{Port}}{{/if}}{{/each}}{{key "a"}}');

	const vault = ["-vault-addr", `http://${address}`, "-vault-token=sample", "-vault-retry=false"];
	const agent = `-http-addr=${address}`;
	return {
		disco: [
			["kv", "get", agent, "a"],
			["catalog", "services", agent],
			["validate", dir],
		],
		"disco-template": [
			["-once", "-consul-addr", address, "-template", `${source}:${join(dir, "a")}`],
			["-once", ...vault, "-template", `${secrets}:${join(dir, "b")}`],
			["-once", "-consul-addr", address, "-template", `${handlebars}:${join(dir, "c")}`],
			["balancer", "-h"],
		],
		"disco-env": [["-once", "-consul-addr", address, "-prefix", "a", "true"]],
		"disco-registrator": [["-h"]],
		"disco-start": [["edge", "-h"]],
	};
}

const entry = { Key: "a", Value: "YQ==", Flags: 0, LockIndex: 0, CreateIndex: 7, ModifyIndex: 7 };
const node = { ID: "", Node: "a", Address: "127.0.0.1", Datacenter: "dc1", TaggedAddresses: null, Meta: null };
const service = {
	ID: "a",
	Service: "a",
	Tags: [],
	Address: "",
	Port: 80,
	Meta: null,
	Weights: { Passing: 1, Warning: 1 },
};

/** Responds like an agent with one key and one service, and like a Vault with one secret. */
export function sampleResponse(target: string): { readonly status: number; readonly text: string } {
	const [path = ""] = target.split("?");
	const responses: Readonly<Record<string, unknown>> = {
		"kv/a/": [{ ...entry, Key: "a/a" }],
		kv: [entry],
		"sys/internal/ui/mounts": { data: { path: "secret/", type: "kv", options: { version: "2" } } },
		"secret/data": { data: { data: { a: "a" }, metadata: { version: 1 } } },
		txn: { Results: [{ KV: entry }], Errors: null },
		"catalog/services": { a: [] },
		"health/service": [{ Node: node, Service: service, Checks: [] }],
	};

	const found = Object.entries(responses).find(([prefix]) => path.startsWith(`/v1/${prefix}`));
	return found === undefined ? { status: 404, text: "" } : { status: 200, text: JSON.stringify(found[1]) };
}
