import { expectGeneratedPage } from '../generatedPage';
import { fieldsPage } from './fieldsPage';

it('docs/internals/response-fields.md is current', () => {
  expectGeneratedPage('docs/internals/response-fields.md', fieldsPage());
});
