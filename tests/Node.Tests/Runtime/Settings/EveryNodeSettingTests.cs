namespace Baton.Node.Tests.Runtime.Settings;

/// <summary>Every setting of every section that a node has.</summary>
public sealed class EveryNodeSettingTests
{
    private readonly EverySetting _settings = new(NodeApplication.Build, NodeSettingsTests.Good());

    [Fact]
    public Task A_text_that_does_not_fit_has_a_line_with_the_setting_and_the_fix() => _settings.IsNamedWhenItsTextDoesNotFitAsync();

    [Fact]
    public Task A_line_break_behind_a_value_changes_nothing() => _settings.IsTakenWithoutTheSpaceAroundItAsync();
}
