import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { describeFailedAction } from "../api/request.ts";
import { Button } from "./button.tsx";
import type { Field, Values } from "./fields.ts";

interface FormProps {
	readonly fields: readonly Field[];
	/** The text of the button. */
	readonly verb: string;
	/** The key that presses the button. */
	readonly shortcut?: string;
	/** The reason why the form is disabled. See `Button`. */
	readonly denial?: string | undefined;
	/** Handles the submission. If this fails, the form keeps its values and shows the error. */
	readonly run: (values: Values) => Promise<void>;
	/** Called with all values whenever the user changes one. */
	readonly onChange?: (values: Values) => void;
	/** Additional buttons. */
	readonly children?: ComponentChildren;
}

/** A form built from a list of fields. The inputs are uncontrolled, and their values are read on submission. */
export function Form({ fields, verb, shortcut, denial, run, onChange, children }: FormProps) {
	const failure = useSignal("");
	const isRunning = useSignal(false);

	const readValues = (form: HTMLFormElement): Values => {
		const data = new FormData(form);
		return Object.fromEntries(fields.map(({ name }) => [name, data.getAll(name).join(",")]));
	};

	const submit = async (event: Event) => {
		event.preventDefault();
		if (isRunning.value || !(event.currentTarget instanceof HTMLFormElement)) return;

		isRunning.value = true;
		try {
			await run(readValues(event.currentTarget));
			failure.value = "";
		} catch (error) {
			failure.value = describeFailedAction(error);
		} finally {
			isRunning.value = false;
		}
	};

	return (
		<form
			class="form"
			onSubmit={(event) => void submit(event)}
			onInput={({ currentTarget }) => onChange?.(readValues(currentTarget))}
		>
			{fields.map((field) =>
				field.kind === "set" ? <SetField key={field.name} {...field} /> : <FormField key={field.name} {...field} />,
			)}
			{failure.value !== "" && (
				<p class="notice critical" role="alert">
					{failure.value}
				</p>
			)}
			<p class="actions">
				<Button isPrimary denial={denial} {...(shortcut === undefined ? {} : { shortcut })}>
					{verb}
				</Button>
				{children}
			</p>
		</form>
	);
}

function FormField({ name, label, kind = "text", initial = "", hint, suggestions, isRequired = false }: Field) {
	const id = useId();
	const inputAttributes = {
		name,
		required: isRequired,
		"aria-describedby": hint && `${id}h`,
		autocomplete: "off",
	} as const;
	const hintElement = hint !== undefined && (
		<small id={`${id}h`} class="quiet">
			{hint}
		</small>
	);

	if (kind === "check") {
		return (
			<label class="choice">
				<input type="checkbox" name={name} defaultChecked={initial !== ""} />
				{label}
			</label>
		);
	}

	return (
		<div class={kind === "lines" ? "whole" : undefined}>
			<label for={id}>{label}</label>
			{kind === "lines" ? (
				<textarea id={id} {...inputAttributes} rows={8} spellcheck={false} defaultValue={initial} />
			) : (
				<input id={id} {...inputAttributes} list={suggestions && `${id}l`} defaultValue={initial} />
			)}
			{hintElement}
			{suggestions !== undefined && (
				<datalist id={`${id}l`}>
					{suggestions.map((each) => (
						<option key={each} value={each} />
					))}
				</datalist>
			)}
		</div>
	);
}

function SetField({ name, label, initial = "", options = [] }: Field) {
	const chosen = initial.split(",");

	return (
		<fieldset>
			<legend>{label}</legend>
			{options.length === 0 && <span class="quiet">None exist.</span>}
			{options.map((option) => (
				<label key={option} class="choice">
					<input type="checkbox" name={name} value={option} defaultChecked={chosen.includes(option)} />
					{option}
				</label>
			))}
		</fieldset>
	);
}
