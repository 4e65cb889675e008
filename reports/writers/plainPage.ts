/** A page without scripts that needs nothing beside it, in the look of the reports. */
import { pageFiles } from '../page/assets';
import { htmlDocument, type Markup } from './markup';

export function plainPage(title: string, body: Markup): string {
  return htmlDocument(title, pageFiles('page.css'), body);
}
