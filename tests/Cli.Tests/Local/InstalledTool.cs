using System.Reflection;
using Baton.DevHost.Processes;

namespace Baton.Cli.Tests.Local;

/// <summary>The tests that share one pack. They start whole clusters.</summary>
[CollectionDefinition(nameof(InstalledTool), DisableParallelization = true)]
public sealed class InstalledToolUsers : ICollectionFixture<InstalledTool>;

/// <summary>The packages, packed from what the build made, and <c>baton</c> installed from them.</summary>
public sealed class InstalledTool : IAsyncLifetime
{
    private static readonly string Configuration =
        typeof(InstalledTool).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;

    private readonly string _root = Directory.CreateTempSubdirectory("baton-tool-").FullName;

    /// <summary>Where a machine looks for programs that has this one, and Node.js.</summary>
    public string SearchPath { get; private set; } = string.Empty;

    /// <summary>The same, with an <c>npm</c> that comes to no end.</summary>
    public string SearchPathWithSlowNpm { get; private set; } = string.Empty;

    /// <summary>The same without this program.</summary>
    public string SearchPathWithoutTool { get; private set; } = string.Empty;

    /// <summary>The folder with the packages.</summary>
    public string Feed => Path.Combine(_root, "feed");

    /// <summary>The folder that has this program and no other.</summary>
    public string Programs => Path.Combine(_root, "programs");

    /// <summary>A folder for somebody who uses it.</summary>
    public string NewFolder() => Directory.CreateDirectory(Path.Combine(_root, Guid.NewGuid().ToString("N"))).FullName;

    public async ValueTask InitializeAsync()
    {
        var path = Environment.GetEnvironmentVariable("PATH")!;
        var developer = new Newcomer(_root, path);
        await developer.DoAsync(
            "dotnet", "pack", DocsPage.Root, "--no-build", "--configuration", Configuration, "--output", Feed, "-nodeReuse:false");
        await developer.DoAsync("dotnet", "tool", "install", "Baton.Cli", "--source", Feed, "--tool-path", Programs);

        // The build has restored the same packages by the same command: half a minute that need not be spent again.
        var restored = Path.Combine(Newcomer.Metadata(typeof(ChildProcess).Assembly, "AzuriteFolder"), "node_modules");
        SearchPathWithoutTool = $"{Npm($"ln -s '{restored}' node_modules")}:{path}";
        SearchPath = $"{Programs}:{SearchPathWithoutTool}";
        SearchPathWithSlowNpm = $"{Npm("mkdir node_modules && exec cat")}:{Programs}:{path}";
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return ValueTask.CompletedTask;
    }

    private string Npm(string script)
    {
        var folder = NewFolder();
        var npm = Path.Combine(folder, "npm");
        File.WriteAllText(npm, $"#!/bin/sh\n{script}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(npm, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        return folder;
    }
}
