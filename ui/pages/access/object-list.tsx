import { type AclObject, aclObjectId, type Kind, readAclList } from "../../api/access.ts";
import { useLive } from "../../api/live.ts";
import { matchesFilter, NoMatches } from "../../components/filter.tsx";
import { Loaded } from "../../components/page.tsx";
import { Name, Table } from "../../components/table.tsx";
import { linkTo } from "../../router.ts";
import { describeGrants } from "./grants.ts";

interface ObjectListProps {
	readonly kind: Kind;
	/** The list's segment in the URL path. */
	readonly path: string;
}

/** Lists all tokens, policies or roles. */
export function ObjectList({ kind, path }: ObjectListProps) {
	const live = useLive((signal) => readAclList(kind, signal)).value;
	return (
		<Loaded live={live}>
			{(objects) =>
				objects.length === 0 ? (
					<p class="empty">There are no {path}.</p>
				) : (
					<ObjectTable objects={objects} kind={kind} path={path} />
				)
			}
		</Loaded>
	);
}

function ObjectTable({ objects, kind, path }: ObjectListProps & { readonly objects: readonly AclObject[] }) {
	const rows = objects
		.map((object) => {
			const { Name: name, Description: about = "" } = object;
			const id = aclObjectId(object);
			// A token has no name, so its description serves as one, and its second column shows its ID instead.
			return { id, name: name || about || id, about: name ? about : id, permissions: describeGrants(object) };
		})
		.filter(({ id, name, about, permissions }) => matchesFilter(id, name, about, permissions))
		.toSorted((a, b) => (a.name < b.name ? -1 : 1));
	if (rows.length === 0) return <NoMatches />;

	const isToken = kind === "token";
	return (
		<Table<(typeof rows)[number]>
			label={path}
			rows={rows}
			rowKey={({ id }) => id}
			columns={[
				{
					label: "Name",
					width: "30%",
					cell: ({ id, name }) => <Name icon={isToken ? "kv" : "acls"} text={name} href={linkTo("acls", [path, id])} />,
				},
				{
					label: isToken ? "Accessor ID" : "Description",
					class: kind === "policy" ? "below quiet" : "quiet",
					cell: ({ about }) => (isToken ? <code>{about}</code> : about),
				},
				...(kind === "policy"
					? []
					: [
							{
								label: "Permissions",
								class: "below",
								cell: ({ permissions }: { readonly permissions: string }) => permissions,
							},
						]),
			]}
		/>
	);
}
