import { getParameter, setParameter } from "../router.ts";
import { Icon } from "./icon.tsx";

// Controls that keep their values in the URL, so that a view can be shared.

interface SearchFieldProps {
	readonly label: string;
	readonly placeholder?: string;
	/** The query parameter that holds the text. */
	readonly name?: string;
	/** Text to show instead of the URL's value, for a caller that delays writing it to the URL. */
	readonly typed?: string | undefined;
	/** If set, it is called instead of writing the text to the URL. */
	readonly onInput?: (text: string) => void;
}

export function SearchField({ label, placeholder = "Filter", name = "filter", typed, onInput }: SearchFieldProps) {
	return (
		<label class="field" title={label}>
			<Icon name="search" />
			<input
				type="search"
				aria-label={label}
				placeholder={placeholder}
				value={typed ?? getParameter(name)}
				onInput={({ currentTarget: { value } }) => (onInput ? onInput(value) : setParameter(name, value))}
			/>
			<kbd class="wide">/</kbd>
		</label>
	);
}

interface ChoiceProps {
	/** The query parameter that holds the chosen value. */
	readonly name: string;
	readonly label: string;
	readonly options: readonly (readonly [value: string, text: string])[];
}

/** A drop-down list. */
export function Choice({ name, label, options }: ChoiceProps) {
	return (
		<label class="select">
			{label}
			<select value={getParameter(name)} onChange={({ currentTarget }) => setParameter(name, currentTarget.value)}>
				{options.map(([value, text]) => (
					<option key={value} value={value}>
						{text}
					</option>
				))}
			</select>
		</label>
	);
}

/** A segmented control: a few options side by side. */
export function Segments({ name, label, options }: ChoiceProps) {
	return (
		<fieldset class="segments" aria-label={label}>
			{options.map(([value, text]) => (
				<button
					key={value}
					type="button"
					aria-pressed={getParameter(name) === value}
					onClick={() => setParameter(name, value)}
				>
					{text}
				</button>
			))}
		</fieldset>
	);
}

/** Shows each of these query parameters that is set, for filters whose control is hidden. A click removes it. */
export function ActiveFilters({ names }: { readonly names: readonly string[] }) {
	return (
		<>
			{names
				.filter((name) => getParameter(name) !== "")
				.map((name) => (
					<button key={name} type="button" title="Remove this filter" onClick={() => setParameter(name, "")}>
						{name}: {getParameter(name)} ×
					</button>
				))}
		</>
	);
}
