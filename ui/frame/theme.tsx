import { effect, signal } from "@preact/signals";

const storageKey = "disco-theme";
const themes = ["system", "light", "dark"] as const;

type Theme = (typeof themes)[number];

const theme = signal<Theme>(themes.find((each) => each === localStorage.getItem(storageKey)) ?? "system");

effect(() => {
	localStorage.setItem(storageKey, theme.value);
	document.documentElement.dataset["theme"] = theme.value;
});

export function ThemeChoice() {
	return (
		<label class="select">
			Theme
			<select
				value={theme.value}
				onChange={({ currentTarget }) => {
					theme.value = themes[currentTarget.selectedIndex] ?? "system";
				}}
			>
				<option value="system">System</option>
				<option value="light">Light</option>
				<option value="dark">Dark</option>
			</select>
		</label>
	);
}
