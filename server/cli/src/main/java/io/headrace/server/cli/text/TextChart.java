/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import java.util.ArrayList;
import java.util.List;

/** Renders charts with Unicode block characters. */
public final class TextChart {
    private static final String[] EIGHTHS = {" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    private static final int HEIGHT = 5;
    private static final int MAX_COLUMNS = 60;
    private static final int BAR_WIDTH = 40;

    private TextChart() {}

    /**
     * Renders a column chart scaled from 0 to the maximum value. Averages adjacent values if there are too many to fit.
     */
    public static List<String> columns(List<Double> values) {
        List<Double> points = downsample(values);
        double max = points.stream().mapToDouble(Double::doubleValue).max().orElse(0);
        int width = Units.count(max).length();
        List<String> lines = new ArrayList<>();
        for (int row = HEIGHT - 1; row >= 0; row--) {
            StringBuilder line = new StringBuilder(row == HEIGHT - 1 ? Units.count(max) : " ".repeat(width));
            line.append(" │");
            for (double value : points) {
                double eighths = max == 0 ? 0 : value / max * HEIGHT * 8 - row * 8;
                line.append(EIGHTHS[(int) Math.round(Math.max(0, Math.min(8, eighths)))]);
            }
            lines.add(line.toString().stripTrailing());
        }
        lines.add(" ".repeat(width - 1) + "0 └" + "─".repeat(points.size()));
        return lines;
    }

    private static List<Double> downsample(List<Double> values) {
        int groupSize = (values.size() + MAX_COLUMNS - 1) / MAX_COLUMNS;
        if (groupSize <= 1) {
            return values;
        }
        List<Double> averages = new ArrayList<>();
        for (int i = 0; i < values.size(); i += groupSize) {
            averages.add(values.subList(i, Math.min(values.size(), i + groupSize)).stream()
                    .mapToDouble(Double::doubleValue)
                    .average()
                    .orElse(0));
        }
        return averages;
    }

    /** Renders a horizontal bar whose length is proportional to the value's share of the maximum. */
    public static String bar(double value, double max) {
        int eighths = max == 0 ? 0 : (int) Math.round(value / max * BAR_WIDTH * 8);
        return EIGHTHS[8].repeat(eighths / 8) + (eighths % 8 == 0 ? "" : partialBlock(eighths % 8));
    }

    /** Returns a block character filled from the left by the given number of eighths. */
    private static String partialBlock(int eighths) {
        return String.valueOf((char) ('█' + 8 - eighths));
    }
}
