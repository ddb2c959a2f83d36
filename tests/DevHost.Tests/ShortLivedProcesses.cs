using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Baton.DevHost.Tests;

/// <summary>
/// The programs that these tests start live for seconds, so recompiling their code does not pay. The tests' own process lives for minutes,
/// and keeps the threshold of <c>.runsettings</c>, which its runtime has read already.
/// </summary>
internal static class ShortLivedProcesses
{
    private const string CallsInHexadecimal = "2000";

    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255:The 'ModuleInitializer' attribute should not be used in libraries", Justification = "Nothing but the tests' runner loads this one, and no fixture comes before all others.")]
    internal static void CompileLess() => Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", CallsInHexadecimal);
}
