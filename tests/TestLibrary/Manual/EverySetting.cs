using System.Globalization;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Baton.TestLibrary;

/// <summary>
/// All settings of a program, found in what it registers: a property that is added to a section is tried like the others.
/// </summary>
/// <param name="build">The program's own <c>Build</c>.</param>
/// <param name="good">What it needs to start.</param>
internal sealed class EverySetting(
    Func<string[], Action<WebApplicationBuilder>?, WebApplication> build, IReadOnlyDictionary<string, string?> good)
{
    public sealed record Setting(Type Section, PropertyInfo Property)
    {
        public string Name => $"{Section.GetField("Section")!.GetRawConstantValue()}:{Property.Name}";
    }

    /// <summary>The properties of all options classes that a program has registered.</summary>
    public static List<Setting> In(IServiceCollection services) => [.. services
        .Select(s => s.ServiceType)
        .Where(t => t.IsGenericType && t.GetGenericTypeDefinition() == typeof(IConfigureOptions<>))
        .Select(t => t.GenericTypeArguments[0])
        .Where(t => t.Assembly.GetName().Name!.StartsWith("Baton.", StringComparison.Ordinal))
        .Distinct()
        .SelectMany(section => section.GetProperties().Where(p => p.CanWrite).Select(p => new Setting(section, p)))];

    /// <summary>Text where there is none of its kind: each setting has one line, which names it and no type.</summary>
    public async Task IsNamedWhenItsTextDoesNotFitAsync()
    {
        var settings = await FindAsync();
        var values = new Dictionary<string, string?>(good, StringComparer.OrdinalIgnoreCase);
        foreach (var setting in settings)
        {
            values[setting.Name] = Unfit(setting.Property.PropertyType);
        }

        var fault = Assert.Throws<AggregateException>(() => Build([], values));

        var lines = fault.InnerExceptions.Cast<OptionsValidationException>().SelectMany(e => e.Failures).ToList();
        Assert.Equal(
            settings.Select(s => s.Name).Order(StringComparer.Ordinal), lines.Select(l => l.Split(' ')[0]).Order(StringComparer.Ordinal));
        Every.Item(lines, line => Assert.Contains(": give ", line, StringComparison.Ordinal));
        Assert.DoesNotContain(lines, line => line.Contains("System.", StringComparison.Ordinal) || line.Any(char.IsControl));
    }

    /// <summary>A line break behind a value, and space before it, change nothing.</summary>
    public async Task IsTakenWithoutTheSpaceAroundItAsync()
    {
        var settings = await FindAsync();
        await using var plain = Build([], good);
        var values = settings.ToDictionary(s => s, s => s.Property.GetValue(Options(plain, s.Section)));
        var arguments = values
            .Select(v => (v.Key.Name, Text: Convert.ToString(v.Value, CultureInfo.InvariantCulture)))
            .Where(v => !string.IsNullOrEmpty(v.Text))
            .Select(v => $"--{v.Name}= {v.Text}\r\n");

        await using var padded = Build([.. arguments], new Dictionary<string, string?>(StringComparer.Ordinal));

        Every.Item(values, v => Assert.Equal(v.Value, v.Key.Property.GetValue(Options(padded, v.Key.Section))));
    }

    private static string Unfit(Type type) => (Nullable.GetUnderlyingType(type) ?? type) switch
    {
        var t when t == typeof(string) => "two\nlines",
        var t when t == typeof(bool) => "perhaps",
        var t when t == typeof(Uri) => "http://host:port",
        var t when t == typeof(int) || t == typeof(long) => "5s",
        { IsEnum: true } => "Sometimes",
        var t => throw new NotSupportedException($"Say here which text is no {t}."),
    };

    private static object Options(WebApplication app, Type section) =>
        ((IOptions<object>)app.Services.GetRequiredService(typeof(IOptions<>).MakeGenericType(section))).Value;

    private async Task<List<Setting>> FindAsync()
    {
        List<Setting> settings = [];
        await using var app = Build([], good, services => settings = In(services));
        Assert.NotEmpty(settings);
        return settings;
    }

    private WebApplication Build(
        string[] arguments, IReadOnlyDictionary<string, string?> values, Action<IServiceCollection>? see = null) =>
        build(arguments, builder =>
        {
            builder.Logging.ClearProviders();
            builder.Configuration.AddInMemoryCollection(values);
            see?.Invoke(builder.Services);
        });
}
