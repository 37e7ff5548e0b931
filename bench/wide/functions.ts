import { stringify } from "yaml";
import { medianMs, runMs } from "./cpu.ts";
import { catalog, generate, keys, noData, send, writeInput } from "./inputs.ts";
import type { DataSet, Row, Site } from "./row.ts";

const words = (site: Site) => generate(site, (word) => word);
const settings = (site: Site, text: string) => Object.fromEntries(generate(site, (word) => [word, `${text} ${word}`]));
const records = (site: Site) =>
	Object.fromEntries(generate(site, (word, at) => [word, { host: word, port: at, tags: ["a", word] }]));

/** The variables that a call can use: the content of a file, and whether the template parses it as JSON. */
const fileInputs: Readonly<Record<string, (site: Site) => unknown>> = {
	list: words,
	few: (site) => words(site).slice(-10),
	absent: (site) => generate(site, (word) => `no-${word}`).slice(-10),
	map: (site) => settings(site, "the value of"),
	other: (site) => settings(site, "another value of"),
	paths: (site) => Object.fromEntries(generate(site, (word, at) => [`group${at % 9}/${word}`, word])),
	records,
	text: (site) => words(site).join(","),
	assignments: (site) => generate(site, (word, at) => `${word}=${at}`).join(","),
	json: (site) => JSON.stringify(records(site)),
	yaml: (site) => stringify(records(site)),
};

/** The variables that come from the agent. */
const agentInputs: Readonly<Record<string, readonly [DataSet, string]>> = {
	pairs: [keys, 'tree "app"'],
	instances: [catalog, 'service "api"'],
};

const each = (names: string, args: string) => names.split(" ").map((name) => [name, `${name} ${args}`] as const);
const sprig = (names: string, args: string) => each(names.replaceAll(/\w+/g, "sprig_$&"), args);

/** The pipeline or template that each row repeats. The first word of a row's name is the function that it covers. */
const calls: readonly (readonly [name: string, call: string])[] = [
	...each("len print println html js urlquery", "$map"),
	...each("printf spew_sprintf spew_printf", '"%v" $records'),
	...each("spew_dump spew_sdump toJSON toJSONPretty toUnescapedJSON toUnescapedJSONPretty toTOML toYAML", "$records"),
	...each("and or", "$map $list"),
	...each("not", "$map"),
	...each("index", "$map (index $few 0)"),
	...each("slice", "$list 1"),
	...each("byKey explode", "$pairs"),
	...each("byTag byPort", "$instances"),
	...each("byMeta", '"zone" $instances'),
	...each("entriesFor", '"haproxy" $instances'),
	["entriesFor proxy", 'entriesFor "proxy" $instances'],
	...each("parseJSON", "$json"),
	...each("parseYAML", "$yaml"),
	...each("contains", '"absent" $list'),
	...each("in", '$list "absent"'),
	...each("containsAll containsNotAll", "$few $list"),
	...each("containsAny containsNone", "$absent $list"),
	...each("explodeMap", "$paths"),
	...each("mergeMap mergeMapWithOverride", "$map $other"),
	...each("split", '"," $text'),
	...each("splitToMap", '"," "=" $assignments'),
	["join", 'split "," $text | join ";"'],
	["loop", "{{ range loop $size }}{{ $round }}{{ end }}"],
	["range over a list", "{{ range $list }}{{ $round }}{{ . }}{{ end }}"],
	["range over a map", "{{ range $key, $value := $map }}{{ $round }}{{ $key }}{{ $value }}{{ end }}"],
	["scratch MapSet", '{{ range $list }}{{ scratch.MapSet (print $round) . "v" }}{{ end }}'],
	["scratch MapSetX", '{{ range $list }}{{ scratch.MapSetX (print $round) . "v" }}{{ end }}'],
	["scratch MapValues", '{{ scratch.Set "m" $map }}{{ scratch.MapValues "m" | len }}'],
	["scratch Set", "{{ range $list }}{{ scratch.Set . $round }}{{ end }}"],
	...sprig("toJson mustToJson toPrettyJson mustToPrettyJson toRawJson deepCopy toString quote squote cat", "$records"),
	...sprig("fromJson mustFromJson", "$json"),
	...sprig("first last rest initial reverse uniq compact toStrings sortAlpha", "$list"),
	...sprig("append push prepend without", '$list "new"'),
	...sprig("has", '"absent" $list'),
	...sprig("slice", "$list 1"),
	...sprig("chunk", "10 $list"),
	...sprig("concat", "$list $list"),
	...sprig("join", '"," $list'),
	...sprig("deepEqual", "$records (sprig_deepCopy $records)"),
	...sprig("empty keys values", "$map"),
	...sprig("default coalesce all any", "$list $map"),
	...sprig("get hasKey pick omit unset", '$map "absent"'),
	...sprig("pluck", '"absent" $map $other'),
	...sprig("dig", '"absent" "host" "default" $records'),
	["sprig_set", '{{ $new := sprig_dict }}{{ range $list }}{{ $_ := sprig_set $new . "v" }}{{ end }}'],
	...sprig("merge mergeOverwrite", "(sprig_dict) $map $other"),
	["sprig_merge of one key", 'sprig_merge $map (sprig_dict "new" $round)'],
	...sprig("until seq", "$size"),
	...sprig("untilStep", "0 $size 1"),
	...sprig("split splitList", '"," $text'),
	...sprig("splitn", '"," $size $text'),
	...sprig("regexSplit mustRegexSplit", '"," $text -1'),
	...sprig("regexFindAll mustRegexFindAll", '"[a-z]+" $text -1'),
];

const onlyInDisco = /^(?:entriesFor|instances|haproxyServers|nginxServers|preparedQuery|service with)\b/;
const templateProgram = ({ agent }: Site) => (agent.name === "disco" ? "disco-template" : "consul-template");

function renderMs(site: Site, text: string, file = "in.ctmpl"): Promise<number> {
	return runMs(site, templateProgram(site), ["-once", "-template", `${writeInput(site, file, text)}:out`]);
}

/** A call is repeated until it has taken this long, which is well above the noise of a program's start. */
const workMsMin = 200;

/** Returns a row for the time of one call: the difference between a rendering with many calls and one with none. */
function callRow(name: string, call: string): Row {
	const used = <Input>(inputs: Readonly<Record<string, Input>>) =>
		Object.entries(inputs).filter(([variable]) => new RegExp(`\\$${variable}\\b`).test(call));
	const [fromAgent] = used(agentInputs);

	async function measure(site: Site): Promise<number> {
		const sources = used(fileInputs).map(([variable, make]) => {
			const content = make(site);
			const parse = typeof content === "string" ? "" : " | parseJSON";
			return `$${variable} := file "${writeInput(site, variable, content)}"${parse}`;
		});
		if (fromAgent !== undefined) sources.push(`$${fromAgent[0]} := ${fromAgent[1][1]}`);
		sources.push(`$size := ${site.size}`);

		// The first pass of a template has no data yet, and `with` skips it. `$round` keeps loops from being cached.
		const body = call.startsWith("{{") ? call : `{{ $_ := ${call} }}`;
		const [begin, end] = [sources.map((source) => `{{ with ${source} }}`).join(""), "{{ end }}".repeat(sources.length)];
		const repeatedMs = (count: number) =>
			renderMs(site, `${begin}{{ range $round := ${count} }}${body}{{ end }}${end}`);

		const startMs = await repeatedMs(0);
		for (let count = Math.ceil(20_000 / site.size); ; ) {
			const workMs = (await repeatedMs(count)) - startMs;
			if (workMs >= workMsMin) return workMs / count;
			count = Math.ceil((count * 1.5 * workMsMin) / Math.max(workMs, 10));
		}
	}

	return { name, data: fromAgent?.[1][0] ?? noData, hasPeer: !onlyInDisco.test(name), excludesStart: true, measure };
}

/** Returns a row for a whole rendering. For the peer, and if `handlebars` is missing, the template is `go`. */
function renderRow(name: string, data: DataSet, go: (site: Site) => string, handlebars?: (site: Site) => string): Row {
	const sample = (site: Site) =>
		handlebars !== undefined && site.agent.name === "disco"
			? renderMs(site, handlebars(site), "in.hbs")
			: renderMs(site, go(site));
	return { name, data, hasPeer: !onlyInDisco.test(name), measure: (site) => medianMs(() => sample(site)) };
}

const readRow = (data: DataSet, call: string, field: string) =>
	renderRow(call.replace(/ .*/, ""), data, () => `{{ range ${call} }}{{ .${field} }}\n{{ end }}`);

const longTemplate = (open: string, close: string) => (site: Site) =>
	generate(site, (word) => `{{toUpper "${word}"}} {{${open} (env "HOME")}}${word}{{${close}}}\n`).join("");
const longGoTemplate = longTemplate("if", "end");
const lines: DataSet = { size: 500 };
const filter = "where Service.Meta.zone != z1";
const catalogWithQuery: DataSet = {
	...catalog,
	async fill(site) {
		await catalog.fill?.(site);
		await send(site, "POST", "query", { Name: "api", Service: { Service: "api" } });
	},
};

export const functionRows: readonly Row[] = [
	...calls.map(([name, call]) => callRow(name, call)),
	...["tree", "safeTree"].map((name) => readRow(keys, `${name} "app"`, "Value")),
	...["ls", "safeLs"].map((name) => readRow(keys, `${name} "app/group0"`, "Value")),
	...["service", "instances"].map((name) => readRow(catalog, `${name} "api"`, "Address")),
	renderRow("service with tags", catalog, () => '{{ range service "http,v1.api" }}{{ .Address }}\n{{ end }}'),
	renderRow("service with a filter", catalog, () => `{{ range service "api ${filter}" }}{{ .Address }}\n{{ end }}`),
	renderRow("nginxServers with a filter", catalog, () => `{{ nginxServers "api ${filter}" }}`),
	renderRow("haproxyServers with a filter", catalog, () => `backend api\n{{ haproxyServers "api ${filter}" }}`),
	readRow(catalogWithQuery, 'preparedQuery "api"', "Address"),
	readRow(catalog, "services", "Name"),
	readRow(catalog, "nodes", "Node"),
	renderRow("nginxServers", catalog, () => '{{ nginxServers "api" }}'),
	renderRow("haproxyServers", catalog, () => 'backend api\n{{ haproxyServers "api" }}'),
	renderRow("Go template with many lines", lines, longGoTemplate),
	renderRow("Handlebars with many lines", lines, longGoTemplate, longTemplate("#if", "/if")),
	renderRow(
		"Handlebars over keys",
		keys,
		() => '{{ range tree "app" }}{{ toUpper .Key }}={{ .Value }}\n{{ end }}',
		() => '{{#each (tree "app")}}{{toUpper Key}}={{Value}}\n{{/each}}',
	),
	renderRow(
		"Handlebars over instances",
		catalog,
		() => '{{ range service "api" }}{{ .Address }}:{{ .Port }}\n{{ end }}',
		() => '{{#each (service "api")}}{{Address}}:{{Port}}\n{{/each}}',
	),
];

/** Why a function has no row, although its signature allows a collection. Each value lists the names. */
export const functionsWithoutRow: Readonly<Record<string, string>> = {
	"takes only single values": `eq ne lt le gt ge call add subtract multiply divide modulo minimum maximum sockaddr
		timestamp endpointFor writeToFile plugin sprig_ago sprig_duration sprig_durationRound sprig_int sprig_int64
		sprig_toDecimal sprig_add1 sprig_float64 sprig_add1f sprig_ceil sprig_floor sprig_add sprig_sub sprig_div sprig_mod
		sprig_mul sprig_max sprig_biggest sprig_min sprig_addf sprig_subf sprig_mulf sprig_divf sprig_maxf sprig_minf
		sprig_round`,
	"does not look inside its arguments": `executeTemplate tryTemplate sprig_typeOf sprig_typeIs sprig_typeIsLike
		sprig_kindOf sprig_kindIs sprig_ternary sprig_list sprig_tuple sprig_dict`,
	"has only a few elements": `datacenters caRoots caLeaf pkiCert sprig_urlParse sprig_urlJoin sprig_genSelfSignedCert
		sprig_genSelfSignedCertWithKey sprig_genSignedCert sprig_genSignedCertWithKey`,
	"reads the same records as `service`": "connect node",
	"is the same code as a function with a row": "sprig_mustToRawJson",
	"needs Vault, see the benchmark `secrets`": "secret secrets",
	"needs Nomad, and is not measured": "nomadService nomadServices nomadVar nomadVarList nomadVarListSafe",
	"needs a balancer, see the benchmark `edge-scale`": "routes certificates balancer",
};
