import type { PreparedQuery } from "../../../protocol/api/index.ts";
import { denialBeforeName, denialFor } from "../../api/permissions.ts";
import { deleteQuery, saveQuery } from "../../api/queries.ts";
import { confirmAction } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { Form } from "../../components/form.tsx";
import { notify } from "../../components/notices.tsx";
import { Title } from "../../components/page.tsx";
import { linkTo, navigate } from "../../router.ts";
import { buildFields, buildQuery } from "./definition.ts";
import { QueryTester } from "./query-tester.tsx";

/** Shows a query's definition, and lets the user edit and test it. Without a query, shows the form for a new one. */
export function QueryPage({ query }: { readonly query: PreparedQuery | undefined }) {
	const name = query?.Name ?? "";
	const denial =
		query === undefined ? denialBeforeName : denialFor({ Resource: "query", Access: "write", Segment: name }).value;

	return (
		<>
			<Title
				text={query === undefined ? "New query" : name || "Unnamed query"}
				before={<a href={linkTo("queries")}>Queries</a>}
			>
				{query !== undefined && (
					<Button isDanger denial={denial} onClick={() => confirmDelete(query)}>
						Delete…
					</Button>
				)}
			</Title>
			{query !== undefined && <QueryTester query={query} />}
			<section class="card" aria-labelledby="definition">
				<h2 id="definition">Definition</h2>
				<Form
					fields={buildFields(query)}
					verb={query === undefined ? "Create" : "Save"}
					denial={denial}
					run={async (values) => {
						const id = await saveQuery(buildQuery(values, query));
						notify(query === undefined ? "The query was created." : "The query was saved.");
						if (query === undefined) navigate(linkTo("queries", id));
					}}
				/>
			</section>
		</>
	);
}

function confirmDelete(query: PreparedQuery): void {
	const { ID: id = "", Name: name = "" } = query;
	confirmAction({
		title: `Delete ${name || "this query"}`,
		effect: "Clients of the query will get no addresses.",
		verb: "Delete",
		run: async () => {
			const definition = await deleteQuery(id);
			navigate(linkTo("queries"));
			notify(`${name || "The query"} was deleted.`, async () => {
				await saveQuery(definition);
			});
		},
	});
}
