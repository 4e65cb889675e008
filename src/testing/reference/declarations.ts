/**
 * Reads declarations and their doc comments with the TypeScript compiler API. It parses only the
 * files that a name leads to, because a whole program of this project takes seconds to load.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import ts from 'typescript';

export const ROOT = join(__dirname, '..', '..', '..');

const parsedFiles = new Map<string, ts.SourceFile>();

/** Parses a file, given by an absolute path or relative to the repository. */
export function parse(path: string): ts.SourceFile {
  const file = resolve(ROOT, path);
  const source =
    parsedFiles.get(file) ??
    ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
  parsedFiles.set(file, source);
  return source;
}

export function nameOf(declaration: ts.NamedDeclaration): string {
  return declaration.name?.getText() ?? '';
}

/** Returns the file's top-level declarations, and the names that it imports or re-exports. */
function topLevelOf(source: ts.SourceFile): readonly ts.NamedDeclaration[] {
  return source.statements.flatMap((statement): readonly ts.NamedDeclaration[] => {
    if (ts.isVariableStatement(statement)) return statement.declarationList.declarations;
    const names = ts.isImportDeclaration(statement)
      ? statement.importClause?.namedBindings
      : ts.isExportDeclaration(statement) && statement.exportClause;
    if (names) return 'elements' in names ? names.elements : [];
    return 'name' in statement ? [statement as ts.DeclarationStatement] : [];
  });
}

/** Finds what `name` means in a file, following imports. Of overloads it returns the first. */
export function declarationOf(path: string, name: string): ts.NamedDeclaration {
  const source = parse(path);
  const found = topLevelOf(source).find((declaration) => nameOf(declaration) === name);
  if (found === undefined) throw new Error(`${path} does not declare ${name}`);
  if (!ts.isImportSpecifier(found) && !ts.isExportSpecifier(found)) return found;
  const statement = ts.isImportSpecifier(found) ? found.parent.parent.parent : found.parent.parent;
  const { text: specifier } = statement.moduleSpecifier as ts.StringLiteral;
  const base = join(dirname(source.fileName), specifier);
  const target = existsSync(`${base}.ts`) ? `${base}.ts` : join(base, 'index.ts');
  return declarationOf(target, found.propertyName?.text ?? name);
}

/** Lists the values that a file exports, in alphabetical order. */
export function exportsOf(path: string): readonly string[] {
  const exported = topLevelOf(parse(path)).filter(
    (node) =>
      ts.isExportSpecifier(node) || ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Export,
  );
  const isType = (node: ts.Node): boolean =>
    ts.isTypeOnlyExportDeclaration(node) ||
    ts.isInterfaceDeclaration(node) ||
    ts.isTypeAliasDeclaration(node);
  const names = new Set(exported.filter((node) => !isType(node)).map(nameOf));
  return [...names].sort((a, b) => a.localeCompare(b, 'en'));
}

/** Returns the public members that an interface, a class or an object constant declares itself. */
export function membersOf(path: string, name: string): readonly ts.NamedDeclaration[] {
  const declaration = declarationOf(path, name);
  if (ts.isInterfaceDeclaration(declaration)) return declaration.members;
  if (ts.isClassDeclaration(declaration)) {
    return declaration.members.filter(
      (member) => member.name && !(ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Private),
    );
  }
  const [literal] = descendantsOf(declaration, ts.isObjectLiteralExpression);
  if (literal === undefined) throw new Error(`${name} in ${path} has no members`);
  return literal.properties;
}

/** Returns the outermost nodes below `node` that pass `test`, in source order. */
export function descendantsOf<Found extends ts.Node>(
  node: ts.Node,
  test: (node: ts.Node) => node is Found,
): readonly Found[] {
  const found: Found[] = [];
  node.forEachChild(
    (child) => void found.push(...(test(child) ? [child] : descendantsOf(child, test))),
  );
  return found;
}

/** Returns the first paragraph of a doc comment on one line, or undefined if there is none. */
export function optionalDocOf(declaration: ts.Node): string | undefined {
  const comment = ts.getJSDocCommentsAndTags(declaration).findLast(ts.isJSDoc)?.comment;
  const [paragraph = ''] = (ts.getTextOfJSDocComment(comment) ?? '').split(/\n\s*\n/);
  return paragraph.replaceAll(/\s+/g, ' ').trim() || undefined;
}

/** Returns the first paragraph of a doc comment, and throws if there is none. */
export function docOf(declaration: ts.NamedDeclaration): string {
  const doc = optionalDocOf(declaration);
  if (doc !== undefined) return doc;
  const { fileName } = declaration.getSourceFile();
  throw new Error(`${nameOf(declaration)} in ${fileName} has no doc comment`);
}

/** Returns the first sentence of a doc comment, and throws if there is none. */
export function summaryOf(declaration: ts.NamedDeclaration): string {
  return docOf(declaration).split(/(?<=\.) (?=[A-Z`])/)[0]!;
}

/** Formats a declaration as it is used: `name`, `name(a, b?)` or `new Name(a)`. */
export function signatureOf(declaration: ts.NamedDeclaration): string {
  const name = nameOf(declaration);
  const callable = callableOf(declaration);
  if (callable === undefined) return name;
  const parameters = callable.parameters.map((parameter) => {
    const isOptional = parameter.questionToken ?? parameter.initializer;
    const text = ts.isIdentifier(parameter.name) ? parameter.name.text : 'options';
    return `${parameter.dotDotDotToken ? '...' : ''}${text}${isOptional ? '?' : ''}`;
  });
  return `${ts.isClassDeclaration(declaration) ? 'new ' : ''}${name}(${parameters.join(', ')})`;
}

function callableOf(declaration: ts.Node): ts.SignatureDeclaration | undefined {
  if (ts.isClassDeclaration(declaration)) {
    // Users catch errors, so the parameters of an error class would only be noise.
    const isError = declaration.heritageClauses?.[0]?.types[0]?.getText() === 'Error';
    return isError ? undefined : declaration.members.find(ts.isConstructorDeclaration);
  }
  if (ts.isPropertySignature(declaration)) return declaration.type && callableOf(declaration.type);
  return ts.isFunctionLike(declaration) && !ts.isGetAccessor(declaration) ? declaration : undefined;
}
