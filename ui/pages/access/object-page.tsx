import { useSignal } from "@preact/signals";
import {
	type AclObject,
	aclObjectId,
	deleteAclObject,
	type Editable,
	findEditable,
	type Kind,
	readEditable,
	readSecret,
	saveAclObject,
} from "../../api/access.ts";
import { useLive } from "../../api/live.ts";
import { tokenId } from "../../api/login.ts";
import { denialFor } from "../../api/permissions.ts";
import { confirmAction } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { createDrafts } from "../../components/drafts.ts";
import type { Values } from "../../components/fields.ts";
import { Form } from "../../components/form.tsx";
import { notify } from "../../components/notices.tsx";
import { Loaded, Title } from "../../components/page.tsx";
import { Secret } from "../../components/secret.tsx";
import { linkTo, navigate } from "../../router.ts";
import { Explain } from "./explain.tsx";
import { buildAclObject, buildFields } from "./grants.ts";
import { TokenFacts } from "./token-facts.tsx";

interface ObjectPageProps {
	readonly kind: Kind;
	/** Undefined for a new object. */
	readonly id: string | undefined;
	/** The list's segment in the URL path. */
	readonly list: string;
}

const ownTokenDenial = "You are logged in with this token. Log in with another one to delete it.";

/** Shows a token, policy or role, with a form to edit it. */
export function ObjectPage({ kind, id, list }: ObjectPageProps) {
	const live = useLive((signal) => findEditable(kind, id, signal)).value;
	const denial = denialFor({ Resource: "acl", Access: "write" }).value;
	const object = live.value?.object;
	const name = object?.Name || object?.Description || id;

	return (
		<>
			<Title
				text={name ?? `New ${kind}`}
				before={<a href={linkTo("acls", list)}>{list[0]?.toUpperCase() + list.slice(1)}</a>}
			>
				{id !== undefined && live.value !== null && (
					<Button
						isDanger
						denial={denial ?? (id === tokenId.value ? ownTokenDenial : undefined)}
						onClick={() => confirmDelete(kind, id, name ?? id, list)}
					>
						Delete…
					</Button>
				)}
			</Title>
			<Loaded live={live}>
				{(editable) =>
					editable === null ? (
						<p class="empty">This {kind} does not exist. It may have been deleted.</p>
					) : (
						<>
							{kind === "token" && editable.object !== undefined && <TokenCard token={editable.object} />}
							<DefinitionCard kind={kind} id={id} list={list} editable={editable} denial={denial} />
							{kind === "token" && id !== undefined && <Explain accessorId={id} />}
						</>
					)
				}
			</Loaded>
		</>
	);
}

function TokenCard({ token }: { readonly token: AclObject }) {
	return (
		<section class="card" aria-labelledby="token">
			<h2 id="token">Token</h2>
			<TokenFacts token={token} />
			<p class="actions">
				<Secret name="secret" text={() => readSecret(aclObjectId(token))} />
			</p>
		</section>
	);
}

interface DefinitionProps extends ObjectPageProps {
	readonly editable: Editable;
	readonly denial: string | undefined;
}

/** The unsaved forms, with the versions that they were opened with. */
const drafts = createDrafts<{ readonly version: Editable; readonly values: Values }>();

function DefinitionCard({ kind, id, list, editable, denial }: DefinitionProps) {
	// The form keeps showing the version that it was opened with. If someone else changes the object, the user can switch
	// to the new version, so the form never mixes fields from two versions.
	const url = linkTo("acls", [list, id ?? ""]);
	const openedVersion = useSignal(drafts.get(url)?.version ?? editable);
	const { object } = openedVersion.value;
	const isOutdated = object !== undefined && object.ModifyIndex !== editable.object?.ModifyIndex;
	const fields = buildFields(kind, id === undefined ? editable : openedVersion.value);
	const keepDraft = (values: Values) => {
		if (fields.every(({ name, initial = "" }) => values[name] === initial)) drafts.delete(url);
		else drafts.set(url, { version: openedVersion.value, values });
	};
	const showNewVersion = () => {
		drafts.delete(url);
		openedVersion.value = editable;
	};

	return (
		<section class="card" aria-labelledby="definition">
			<h2 id="definition">Definition</h2>
			{isOutdated && (
				<p class="notice">
					This {kind} has changed since you opened it. Saving overwrites that change.{" "}
					<button type="button" onClick={showNewVersion}>
						Show the new version
					</button>
				</p>
			)}
			<Form
				key={object?.ModifyIndex}
				fields={fields.map((field) => ({
					...field,
					initial: drafts.get(url)?.values[field.name] ?? field.initial ?? "",
				}))}
				onChange={keepDraft}
				verb={id === undefined ? "Create" : "Save"}
				denial={denial}
				run={async (values) => {
					const saved = await saveAclObject(kind, id, buildAclObject(kind, values, object));
					drafts.delete(url);
					notify(id === undefined ? `The ${kind} was created.` : `The ${kind} was saved and applies immediately.`);
					if (id === undefined) navigate(linkTo("acls", [list, saved]));
					else openedVersion.value = (await readEditable(kind, id, AbortSignal.timeout(10_000))).value;
				}}
			/>
		</section>
	);
}

const deletionEffects: Readonly<Record<Kind, string>> = {
	token: "Requests with this token will be denied.",
	policy: "All tokens and roles lose the permissions of this policy.",
	role: "All tokens lose the permissions of this role.",
};

function confirmDelete(kind: Kind, id: string, name: string, list: string): void {
	confirmAction({
		title: `Delete ${name}`,
		effect: `${deletionEffects[kind]} This cannot be undone.`,
		verb: "Delete",
		run: async () => {
			await deleteAclObject(kind, id);
			navigate(linkTo("acls", list));
			notify(`${name} was deleted.`);
		},
	});
}
