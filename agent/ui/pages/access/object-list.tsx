import { type AclObject, idOf, type Kind, readList } from "../../api/access.ts";
import { useLive } from "../../api/live.ts";
import { NoMatches, useFirstRows } from "../../parts/filter.tsx";
import { Loaded } from "../../parts/page.tsx";
import { matchesFilter, SearchField } from "../../parts/search-field.tsx";
import { linkTo } from "../../router.ts";
import { grantsText } from "./grants.ts";

const uses: Readonly<Record<Kind, string>> = {
	token: "A token is a secret that a program sends with its requests.",
	policy: "A policy says what a token may read and write.",
	role: "A role is a set of policies that several tokens share.",
};

interface ObjectListProps {
	readonly kind: Kind;
	/** The part of the path that shows the list. */
	readonly path: string;
}

/** All tokens, policies or roles. */
export function ObjectList({ kind, path }: ObjectListProps) {
	const live = useLive((signal) => readList(kind, signal)).value;
	return (
		<>
			<p>
				{uses[kind]}{" "}
				<a class="button" aria-keyshortcuts="n" href={linkTo("acls", [path, "new"])}>
					New {kind}
				</a>
			</p>
			<Loaded live={live}>
				{(objects) =>
					objects.length === 0 ? (
						<p class="empty">There are no {path}.</p>
					) : (
						<List objects={objects} kind={kind} path={path} />
					)
				}
			</Loaded>
		</>
	);
}

function List({ objects, kind, path }: ObjectListProps & { readonly objects: readonly AclObject[] }) {
	const rows = objects
		.map((object) => {
			const { Name: name, Description: about = "" } = object;
			const id = idOf(object);
			return { id, name: name || about || id, about: name ? about : id, rights: grantsText(object) };
		})
		.filter(({ name, about, rights }) => matchesFilter(name, about, rights))
		.toSorted((a, b) => (a.name < b.name ? -1 : 1));
	const { first, more } = useFirstRows(rows);
	return (
		<>
			<SearchField label="Filter by name or rights" />
			{rows.length === 0 ? (
				<NoMatches />
			) : (
				<table class="list">
					<thead>
						<tr>
							<th scope="col">{kind === "token" ? "Token" : "Name"}</th>
							<th scope="col">{kind === "token" ? "Accessor ID" : "Description"}</th>
							{kind !== "policy" && <th scope="col">Rights</th>}
						</tr>
					</thead>
					<tbody>
						{first.map(({ id, name, about, rights }) => (
							<tr key={id}>
								<th scope="row">
									<a data-row href={linkTo("acls", [path, id])}>
										{name}
									</a>
								</th>
								<td>{kind === "token" ? <code>{about}</code> : about}</td>
								{kind !== "policy" && <td>{rights}</td>}
							</tr>
						))}
					</tbody>
				</table>
			)}
			{more}
		</>
	);
}
