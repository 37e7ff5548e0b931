import { parameter, setParameter } from "../router.ts";
import { Icon } from "./icon.tsx";

// Controls whose values are parameters of the URL, so that a view can be sent to others.

interface SearchFieldProps {
	readonly label: string;
	readonly placeholder?: string;
	readonly name?: string;
	/** Text that is not in the URL yet. */
	readonly typed?: string | undefined;
	/** Replaces writing the text into the URL. */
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
				value={typed ?? parameter(name)}
				onInput={({ currentTarget: { value } }) => (onInput ? onInput(value) : setParameter(name, value))}
			/>
			<kbd class="wide">/</kbd>
		</label>
	);
}

interface ChoiceProps {
	readonly name: string;
	readonly label: string;
	readonly options: readonly (readonly [value: string, text: string])[];
}

export function Choice({ name, label, options }: ChoiceProps) {
	return (
		<label class="select">
			{label}
			<select value={parameter(name)} onChange={({ currentTarget }) => setParameter(name, currentTarget.value)}>
				{options.map(([value, text]) => (
					<option key={value} value={value}>
						{text}
					</option>
				))}
			</select>
		</label>
	);
}

/** A few options next to each other. */
export function Segments({ name, label, options }: ChoiceProps) {
	return (
		<fieldset class="segments" aria-label={label}>
			{options.map(([value, text]) => (
				<button
					key={value}
					type="button"
					aria-pressed={parameter(name) === value}
					onClick={() => setParameter(name, value)}
				>
					{text}
				</button>
			))}
		</fieldset>
	);
}
