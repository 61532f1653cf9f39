internal import DamageRecipes
internal import Environment
internal import Findings
internal import SystemIO

// Writes the damaged files of a recipe to a new directory, to try `assay` on them:
//
//     swift run damage list
//     swift run damage page-zeroed /tmp/page-zeroed
//     swift run assay verify /tmp/page-zeroed
let recipes = NamedDamage.all
let arguments = CommandLine.arguments.dropFirst()
switch (arguments.first, arguments.dropFirst().first) {
case ("list", nil):
  for recipe in recipes { print("\(recipe.name): \(recipe.finding)") }
case (let name?, let target?):
  guard let recipe = recipes.first(where: { $0.name == name }) else {
    print("no recipe \(name); `damage list` names them")
    break
  }
  try recipe.write(to: target, on: DiskFileSystem())
  print("\(target): \(recipe.finding)")
default:
  print("usage: damage list | damage NAME NEW-DIRECTORY")
}
