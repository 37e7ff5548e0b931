import type { ComponentChildren } from "preact";
import type { Kind } from "../../api/access.ts";
import { SearchField } from "../../components/choices.tsx";
import { Title } from "../../components/page.tsx";
import { currentPage, linkTo } from "../../router.ts";
import { Explain } from "./explain.tsx";
import { ObjectList } from "./object-list.tsx";
import { ObjectPage } from "./object-page.tsx";
import { OwnToken } from "./own-token.tsx";

/** The tabs of this section. The paths match those of Consul's UI. */
const tabs: readonly (readonly [path: string, label: string, kind?: Kind])[] = [
	["", "This token"],
	["tokens", "Tokens", "token"],
	["policies", "Policies", "policy"],
	["roles", "Roles", "role"],
];

const descriptions: Readonly<Record<Kind, string>> = {
	token: "A token is a secret that a program sends with its requests.",
	policy: "A policy defines what a token may read and write.",
	role: "A role is a set of policies that several tokens share.",
};

/** Shows the current token's permissions, and the lists of tokens, policies and roles. */
export function AccessSection() {
	const [tab = "", id] = currentPage.value.path;
	const kind = tabs.find(([path]) => path === tab)?.[2];
	if (kind !== undefined && id) {
		return <ObjectPage kind={kind} id={id === "new" ? undefined : id} list={tab} />;
	}

	return (
		<>
			<Title
				text="Access"
				about={
					kind === undefined ? "A token controls what a person or program may read and write." : descriptions[kind]
				}
			>
				{kind !== undefined && <SearchField label="Filter by name or permissions" />}
				{kind !== undefined && (
					<a class="button" aria-keyshortcuts="n" href={linkTo("acls", [tab, "new"])}>
						New {kind}
					</a>
				)}
			</Title>
			<AccessTabs current={tab} />
			{kind === undefined ? (
				<>
					<OwnToken />
					<Explain />
				</>
			) : (
				<ObjectList kind={kind} path={tab} />
			)}
		</>
	);
}

function AccessTabs({ current }: { readonly current: string }): ComponentChildren {
	return (
		<nav class="tabs" aria-label="Access">
			{tabs.map(([path, label]) => (
				<a key={path} href={linkTo("acls", path)} aria-current={path === current ? "page" : undefined}>
					{label}
				</a>
			))}
		</nav>
	);
}
