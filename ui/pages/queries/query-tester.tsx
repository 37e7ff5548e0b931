import { useSignal } from "@preact/signals";
import type { DnsAnswer, PreparedQuery, PreparedQueryAnswer } from "../../../protocol/api/index.ts";
import { type QueryTestResult as Result, tryQuery } from "../../api/queries.ts";
import { Form } from "../../components/form.tsx";
import { linkTo } from "../../router.ts";
import { pluralize } from "../../words.ts";

/** Executes the query, and shows what clients get over HTTP and over DNS. */
export function QueryTester({ query }: { readonly query: PreparedQuery }) {
	const result = useSignal<Result | undefined>(undefined);
	const { ID: id = "", Name: name = "", Template: template } = query;
	const isTemplate = Boolean(template?.Type);
	const fields = [
		...(isTemplate ? [{ name: "name", label: "Name to look up", initial: name, isRequired: true }] : []),
		{
			name: "near",
			label: "Near",
			hint: "A node, _agent, or _ip for this browser. Default: the query's setting.",
			suggestions: ["_agent", "_ip"],
		},
	];

	return (
		<section class="card" aria-labelledby="trial">
			<h2 id="trial">Try it</h2>
			<Form
				fields={fields}
				verb="Execute"
				shortcut="t"
				run={async ({ name: typed = "", near = "" }) => {
					// A template matches many names, so it is executed by the name that the user entered.
					result.value = await (isTemplate ? tryQuery(typed, typed, near) : tryQuery(id, name || id, near));
				}}
			/>
			{result.value !== undefined && (
				<div role="status">
					<Instances {...result.value.http} />
					<DnsRecords {...result.value.dns} />
				</div>
			)}
		</section>
	);
}

function Instances({
	Nodes: nodes,
	Datacenter: datacenter,
	Failovers: failovers,
	Service: service,
}: PreparedQueryAnswer) {
	const failoverNote = failovers > 0 ? ` in ${datacenter}, after ${pluralize(failovers, "failover")}` : "";
	if (nodes.length === 0) return <p>No healthy instance of {service} was found.</p>;

	return (
		<>
			<h3>
				{pluralize(nodes.length, "instance")} of {service}
				{failoverNote}
			</h3>
			<ol class="box entries">
				{nodes.slice(0, shownMax).map(({ Node: node, Service: { ID: id, Address: address, Port: port } }) => (
					<li key={`${node.Node}/${id}`}>
						<code>
							{address || node.Address}:{port}
						</code>{" "}
						<span class="quiet">
							{id} on <a href={linkTo("nodes", node.Node, datacenter)}>{node.Node}</a>
						</span>
					</li>
				))}
			</ol>
			{nodes.length > shownMax && <p class="quiet">The first {shownMax} are shown.</p>}
		</>
	);
}

const shownMax = 20;

/** Shows the records of a DNS response in zone file format, or its response code if it has none. */
function DnsRecords({
	Name: name,
	Code: code,
	Answers: answers,
	Additional: additional,
	UDPAnswerLimit: limit,
}: DnsAnswer) {
	const lines = [...answers, ...additional].map((each) => `${each.Name}. ${each.TTL} IN ${each.Type} ${each.Data}`);

	return (
		<>
			<h3>DNS: {name} SRV</h3>
			<pre>{lines.length === 0 ? code : [...new Set(lines)].slice(0, 2 * shownMax).join("\n")}</pre>
			{answers.length > limit && (
				<p class="quiet">Clients that use UDP without EDNS get {limit} of these answers, chosen at random.</p>
			)}
		</>
	);
}
