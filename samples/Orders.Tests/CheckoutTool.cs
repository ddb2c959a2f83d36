using System.Runtime.CompilerServices;

namespace Orders.Tests;

/// <summary>Makes the tests start the baton of this checkout. Leave this file out to use an installed one.</summary>
internal static class CheckoutTool
{
    [ModuleInitializer]
    internal static void Use() => Environment.SetEnvironmentVariable("BATON_TOOL", (string?)AppContext.GetData("CheckoutTool"));
}
