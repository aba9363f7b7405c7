// Type-checks JavaScript files as `tsc --checkJs --strict` does: node .ci/typecheck.mjs FILE...
//
// Unlike `tsc`, it reports errors only in the named files, not in the files that they import, which may be exempt.

import ts from "typescript";

const root = `${import.meta.dirname}/..`;
const files = process.argv.slice(2);
const program = ts.createProgram(files, {
  allowJs: true,
  checkJs: true,
  strict: true,
  noEmit: true,
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.Preserve,
  moduleDetection: ts.ModuleDetectionKind.Force,
  typeRoots: [`${import.meta.dirname}/node_modules/@types`],
  types: ["node"],
  // sdk/node and the programs that use it are installed only outside the checkout.
  paths: {
    "quorate-sdk": [`${root}/sdk/node/types.d.ts`],
    "quorate-sdk/testing": [`${root}/sdk/node/testing.d.ts`],
    express: [`${root}/examples/shop/node_modules/@types/express`],
  },
});

const errors = files.flatMap((name) => {
  const file = program.getSourceFile(name);
  if (!file) throw new Error(`${name} cannot be type-checked: give it the extension .js or .mjs`);
  return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)];
});
errors.push(...program.getOptionsDiagnostics());

process.stderr.write(ts.formatDiagnostics(errors, ts.createCompilerHost({})));
process.exitCode = errors.length > 0 ? 1 : 0;
