// The default profile transforms the syntax that Hermes 0.12 lacks.
module.exports = { presets: [[require.resolve("expo/internal/babel-preset"), { unstable_transformProfile: "default" }]] };
