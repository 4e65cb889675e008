/** Prints the results and warnings of commands, wrapped to the width of the terminal. */
import { fitLines, columnsOf } from '../base/helpers/wrap';

export function printText(text: string): void {
  process.stdout.write(fitLines(text, columnsOf(process.stdout)));
}

export function printJson(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}

export function printWarning(line: string): void {
  process.stderr.write(fitLines(`${line}\n`, columnsOf(process.stderr)));
}
