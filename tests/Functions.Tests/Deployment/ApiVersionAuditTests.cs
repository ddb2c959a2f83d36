using Baton.DevHost.Processes;

namespace Baton.Functions.Tests.Deployment;

/// <summary><c>.ci/api-versions.cjs</c>, on files and a date of the test's own.</summary>
[RealTime("child processes")]
public sealed class ApiVersionAuditTests : IDisposable
{
    private const string Site = "resource app 'Microsoft.Web/sites@2024-04-01'";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("baton-audit-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory, Tier(Tier.Gate)]
    [InlineData("2026-01-01", Site, "", 0, "1 API versions, 0 problems")]
    [InlineData("2026-01-02", Site, "", 1, "Microsoft.Web@2024-04-01 has no review")]
    [InlineData("2024-12-01", Site, "", 1, "Microsoft.Web@2024-04-01 has no review")]
    [InlineData("2025-06-01", Site, "GET /secrets?api-version=7.4", 1, "Hook.cs@7.4 has no review")]
    [InlineData("2025-06-01", Site + " 'config@2024-04-01-preview'", "", 1, "main.bicep@2024-04-01-preview is a preview")]
    [InlineData("2025-06-01", "", "", 1, "Microsoft.Web@2024-04-01 is no longer used")]
    public async Task Only_stable_versions_with_a_review_from_the_last_year_pass(
        string today, string template, string hook, int exitCode, string expected)
    {
        await WriteAsync(".ci", "api-versions.json", """{"Microsoft.Web@2024-04-01": "2025-01-01"}""");
        await WriteAsync("infra/witness", "main.bicep", template);
        await WriteAsync("src/Deployment", "Hook.cs", hook);
        var script = Path.Combine(CompiledInfra.Repository, ".ci/api-versions.cjs");

        await using var audit = ChildProcess.Start(new ChildProcessStart("audit", "node", [script, today, _root.FullName]));
        await audit.WaitForExitAsync(CancellationToken.None);

        Assert.Contains(expected, audit.LastLines(), StringComparison.Ordinal);
        Assert.Equal(exitCode, audit.ExitCode);
    }

    private Task WriteAsync(string folder, string file, string text) =>
        File.WriteAllTextAsync(Path.Combine(_root.CreateSubdirectory(folder).FullName, file), text);
}
