import { staleness } from "../api/live.ts";
import { parseCause, withShortDefaultReason } from "../cause.ts";
import type { State } from "../health.ts";
import { withDrainTime } from "./time.tsx";

/** The label for each state, which screen readers announce for the icon. */
export const stateLabels: Readonly<Record<State, string>> = {
	critical: "Down",
	warning: "Warning",
	passing: "Healthy",
	maintenance: "In maintenance",
	starting: "Starting",
	ejected: "Ejected",
	unknown: "Unknown",
	none: "No checks",
};

const circle = "M8 1a7 7 0 1 0 0 14A7 7 0 1 0 8 1z";

/** Each state has its own shape, so that states can be told apart without colour. */
const shapes: Readonly<Record<State, readonly [outline: string, mark: string]>> = {
	critical: ["M5 .7h6L15.3 5v6L11 15.3H5L.7 11V5z", "M5.6 5.6l4.8 4.8m0-4.8l-4.8 4.8"],
	warning: [
		"M6.7 1.9a1.5 1.5 0 0 1 2.6 0l6.2 10.8a1.5 1.5 0 0 1-1.3 2.3H1.8a1.5 1.5 0 0 1-1.3-2.3z",
		"M8 5.8v3.4M8 12v.1",
	],
	passing: [circle, "M5.1 8.2l2 2 3.8-4.2"],
	maintenance: ["M1 4q0-3 3-3h8q3 0 3 3v8q0 3-3 3H4q-3 0-3-3z", "M6.2 5.4v5.2m3.6-5.2v5.2"],
	starting: [circle, "M8 4.6V8l2.3 1.5"],
	ejected: [circle, "M5.3 8.2L8 5.2l2.7 3zM5.3 10.8h5.4"],
	unknown: [circle, "M6.2 6.3C6.4 4 10 4.2 9.8 6.4 9.7 7.6 8 7.6 8 9M8 11.4v.1"],
	none: [circle, "M5.4 8h5.2"],
};

/**
 * The icon for a state. With `isSilent`, screen readers skip it, because the text next to it already gives the state.
 */
export function StateIcon({ state: given, isSilent }: { readonly state: State; readonly isSilent?: boolean }) {
	// Nothing is known to be healthy without the agent or a leader.
	const state = given === "passing" && staleness.value !== undefined ? "unknown" : given;
	const [outline, mark] = shapes[state];
	return (
		<svg class={`state ${state}`} viewBox="0 0 16 16" role="img" aria-label={stateLabels[state]} aria-hidden={isSilent}>
			<path d={outline} />
			<path d={mark} />
		</svg>
	);
}

interface StateProps {
	readonly state: State;
	readonly text?: string;
}

/** A coloured label. The text defaults to the name of the state. */
export function Badge({ state, text = stateLabels[state] }: StateProps) {
	return (
		<span class={`badge ${state}`}>
			<StateIcon state={state} isSilent />
			{text}
		</span>
	);
}

/** A state as plain text. Only problems are coloured. */
export function StateText({ state, text = stateLabels[state] }: StateProps) {
	return <span class={state === "passing" || state === "none" ? "quiet" : `ink ${state}`}>{text}</span>;
}

/** Shows why something is failing, with the cause first. The tooltip shows the original text. */
export function Reason({ state, text = "" }: StateProps) {
	if (text === "") return null;
	const { code, lead, rest } = parseCause(withShortDefaultReason(withDrainTime(text)));
	return (
		<span class="why" title={text}>
			{code !== "" && <code class={`code ${state}`}>{code}</code>} <b>{lead}</b> {rest}
		</span>
	);
}
