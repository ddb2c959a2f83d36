using System.Reflection;

namespace Baton.Core.Runtime;

/// <summary>The version of the running program.</summary>
public static class ProgramVersion
{
    /// <summary>What <c>--version</c> prints: the number, then a plus sign and the commit if the build recorded one.</summary>
    public static string Full { get; } =
        typeof(ProgramVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    /// <summary>The number alone, such as 0.5.0.</summary>
    public static string Number { get; } = Full.Split('+')[0];
}
