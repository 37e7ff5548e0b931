import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type {
	AclExplainedList,
	AclExplainedNeed,
	AclExplainedRule,
	AclExplanation,
} from "../../../protocol/api/index.ts";
import { explainAccess } from "../../api/access.ts";
import { CopyButton } from "../../components/copy.tsx";
import { Form } from "../../components/form.tsx";
import { Badge } from "../../components/state.tsx";
import { parseExplainRequest } from "./grants.ts";

/**
 * A form that explains why a token may or may not do something, like `disco acl explain`. Without `accessorId`, it
 * explains the current token.
 */
export function Explain({ accessorId }: { readonly accessorId?: string }) {
	const explanation = useSignal<AclExplanation | undefined>(undefined);
	const questionField = {
		name: "question",
		label: "Request or permission",
		hint: "For example PUT /v1/kv/app/color, or key:write app/color. The request is not executed.",
		isRequired: true,
	};

	return (
		<section class="card" aria-labelledby="explain">
			<h2 id="explain">Why not?</h2>
			<Form
				fields={[questionField]}
				verb="Explain"
				run={async ({ question: text = "" }) => {
					const token = accessorId === undefined ? {} : { AccessorID: accessorId };
					explanation.value = await explainAccess({ ...token, ...parseExplainRequest(text) });
				}}
			/>
			{explanation.value !== undefined && (
				<div role="status">
					<Explanation {...explanation.value} />
				</div>
			)}
		</section>
	);
}

/** Shows the decision for each permission that the request needs, and how many entries its response would hide. */
function Explanation({
	Needs: needs,
	Lists: lists = [],
	OtherError: error,
	Smallest: minimalRules,
	DefaultPolicy: policy,
}: AclExplanation) {
	const denied = needs.filter(({ Allowed: isAllowed }) => !isAllowed);
	// A blocking rule cannot be overridden, so adding rules helps only if there is none.
	const canBeGranted = denied.every(({ Blocking: blocking }) => blocking.length === 0);

	return (
		<>
			{needs.map((need) => (
				<RequiredPermission key={`${need.Permission} ${need.Name}`} need={need} defaultPolicy={policy} />
			))}
			{lists.map((list) => (
				<FilteredEntries key={list.Permission} {...list} />
			))}
			{needs.length + lists.length === 0 && error === undefined && (
				<Badge state="passing" text="Allowed: the request needs no permission" />
			)}
			{denied.length > 1 && canBeGranted && minimalRules !== "" && (
				<SuggestedRules title="To allow everything, add" rules={minimalRules} />
			)}
			{error !== undefined && <p>The request would fail for another reason: {error}</p>}
		</>
	);
}

/** Shows whether one permission is granted, which rules decided that, and how to change the outcome. */
function RequiredPermission({
	need,
	defaultPolicy,
}: {
	readonly need: AclExplainedNeed;
	readonly defaultPolicy: string;
}) {
	const { Allowed: isAllowed, Permission: permission, Name: name, Rule: rule, TooNarrow: tooNarrowRule } = need;
	const text = `${isAllowed ? "Allowed" : "Denied"}: ${permission}${name === "" ? "" : ` on "${name}"`}`;

	return (
		<div>
			<h3>
				<Badge state={isAllowed ? "passing" : "critical"} text={text} />
			</h3>
			<Rules title="Decided by" rules={rule === null ? [] : [rule]}>
				{rule === null && <li>the default policy, {defaultPolicy}, because no rule matches</li>}
			</Rules>
			<Rules title="Overruled" rules={need.Overruled} />
			<Rules
				title="Does not match"
				rules={tooNarrowRule === null ? [] : [{ ...tooNarrowRule, Reason: "it covers only this exact name" }]}
			/>
			{need.Missing !== "" && <SuggestedRules title="To allow it, add" rules={need.Missing} />}
			<Rules title="Change this first; no rule can override it" rules={need.Blocking} />
		</div>
	);
}

interface RulesProps {
	readonly title: string;
	readonly rules: readonly (AclExplainedRule & { readonly Reason?: string })[];
	readonly children?: ComponentChildren;
}

/** A titled list of rules, each with its policy and line. Renders nothing if the list is empty. */
function Rules({ title, rules, children }: RulesProps) {
	if (rules.length === 0 && !children) return null;
	return (
		<>
			<p>{title}</p>
			<ul>
				{rules.map(({ Text: text, Policy: policy, Line: line, Reason: reason }) => (
					<li key={`${policy}:${line}`}>
						<code>{text}</code>{" "}
						<span class="quiet">
							{policy}, line {line}
							{reason !== undefined && `: ${reason}`}
						</span>
					</li>
				))}
				{children}
			</ul>
		</>
	);
}

function SuggestedRules({ title, rules }: { readonly title: string; readonly rules: string }) {
	return (
		<>
			<p>
				{title} <CopyButton text={rules} label="Copy the rules" />
			</p>
			<pre>{rules}</pre>
		</>
	);
}

function FilteredEntries({
	Permission: permission,
	Shown: shown,
	Hidden: hidden,
	HiddenNames: names = [],
}: AclExplainedList) {
	return (
		<p>
			Entries in the response that need {permission}: {shown} shown, {hidden} hidden
			{names.length > 0 && ` (${names.join(", ")}${names.length < hidden ? " …" : ""})`}.
		</p>
	);
}
