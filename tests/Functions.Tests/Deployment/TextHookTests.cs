using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Baton.Deployment.Settings;

namespace Baton.Functions.Tests.Deployment;

/// <summary>azd puts values into JSON and YAML unescaped. The hooks refuse or escape each that would not arrive as it is.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
[Tier(Tier.Gate)]
public sealed partial class TextHookTests
{
    private const string Password = "BATON_SCHEMA_REGISTRY_PASSWORD";

    // From the folders, so that a new parameter, file or project is included.
    public static TheoryData<string, string, string> Hooks()
    {
        var hooks = new TheoryData<string, string, string>();
        foreach (var text in (string[])["a\"b", @"a\nb", "a\nb", "a\tb"])
        {
            hooks.Add("", "preprovision", text);
            hooks.Add("", "predeploy", text);
            foreach (var folder in Directory.EnumerateDirectories(Path.Combine(CompiledInfra.Repository, "infra")))
            {
                hooks.Add($"infra/{Path.GetFileName(folder)}", "preprovision", text);
            }
        }

        return hooks;
    }

    [Theory, MemberData(nameof(Hooks))]
    public async Task Every_variable_that_azd_substitutes_is_checked(string project, string hook, string text)
    {
        using var host = new HookHost();
        (host.Project, host.Only) = (AzdProject.In(project), nameof(TemplateText));
        var files = project.Length > 0 ? Files(project, "*.parameters.json")
            : Files("infra", "*.parameters.json").Concat(Files("deploy/aks", "*.tmpl.yaml"));
        var names = files.SelectMany(file => Variable().Matches(File.ReadAllText(file))).Select(match => match.Groups["name"].Value)
            .Where(name => name != $"{Password}_ESCAPED").ToList();
        names.ForEach(name => host.Variables[name] = text);

        var output = await host.FailsAsync(service: null, hook);

        Assert.NotEmpty(names);
        Every.Item(names, name => Assert.Contains($"{name} is ", output, StringComparison.Ordinal));
    }

    [Fact, Needs(Tool.Bicep)]
    public async Task A_refusal_shows_the_value_unless_it_is_a_secure_parameter()
    {
        var declared = (await AzdEnvironment.Plain.Value).Main.Parameters;
        using var host = new HookHost();
        (host.Only, host.Variables["BATON_OIDC_SCOPES"]) = (nameof(TemplateText), "\"Kafka\"");
        foreach (var (_, given) in (await ParametersAsync()).Where(p => (string?)declared[p.Key]!["type"] == "securestring"))
        {
            host.Variables[Variable().Match((string)given!["value"]!).Groups["name"].Value] = "confidential\n";
        }

        var output = await host.FailsAsync(service: null, "preprovision");

        Assert.Contains("BATON_OIDC_SCOPES is \"Kafka\",", output, StringComparison.Ordinal);
        Assert.Contains("openssl base64 -A", output, StringComparison.Ordinal);
        Assert.DoesNotContain("confidential", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""a"b\n\u0041 $HOME & 'ü' \""")]
    [InlineData("akvs://subscription/vault/secret")]
    [InlineData("")]
    public async Task The_registrys_password_reaches_the_template_as_it_is(string password)
    {
        using var host = new HookHost();
        host.Variables[Password] = "earlier";
        await host.PassesAsync(service: null, "preprovision");
        (host.Variables[Password], host.Variables["BATON_TAGS"]) = (password, "owner=Müller & Söhne's");

        await host.PassesAsync(service: null, "preprovision");

        var text = (string)(await ParametersAsync())["schemaRegistryPassword"]!["value"]!;
        Assert.Equal(password, (string?)JsonNode.Parse($"\"{AzdEnvironment.Fill(text, host.Variables)}\""));
    }

    [Fact]
    public async Task A_password_with_a_line_break_is_refused()
    {
        using var host = new HookHost();
        host.Variables[Password] = "confidential\n";

        var output = await host.FailsAsync(service: null, "preprovision");

        Assert.Contains($"{Password} has a line break", output, StringComparison.Ordinal);
        Assert.DoesNotContain("confidential", output, StringComparison.Ordinal);
    }

    private static IEnumerable<string> Files(string folder, string pattern) =>
        Directory.EnumerateFiles(Path.Combine(CompiledInfra.Repository, folder), pattern);

    private static async Task<JsonObject> ParametersAsync() =>
        JsonNode.Parse(await CompiledInfra.ReadAsync("infra/main.parameters.json"))!["parameters"]!.AsObject();

    [GeneratedRegex(@"(\$\{|\.Env\.)(?<name>\w+)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Variable();
}
