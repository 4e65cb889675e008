// fast-check 5 is only an ES module, which Jest cannot require, so Babel converts that one file.
// With fast-check 4, you need neither this file nor the Babel plugin.
module.exports = {
  transform: {
    'fast-check/lib/fast-check\\.js$': [
      'babel-jest',
      { plugins: ['@babel/plugin-transform-modules-commonjs'] },
    ],
  },
  transformIgnorePatterns: [],
};
