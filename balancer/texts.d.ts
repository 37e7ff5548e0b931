// scripts/build.mjs bundles these files as text.
declare module "*.ctmpl" {
	const text: string;
	export default text;
}

declare module "*.lua" {
	const text: string;
	export default text;
}
